# Omar replaces his phone before it has fetched Ann's urgent page, and Ann's phone is asleep. A notice tells him to call
# her. When she opens the app, the text takes its place.
staff ann omar
policy urgent_climbs is off

10:00:00 ann pages omar urgent "Bed 2: fever" as fever
  | omar's phone rings: "Urgent message"
omar replaces the phone
  | ann's phone rings: "A colleague cannot read your message yet"
  | omar's phone rings: "Urgent message"
10:00:15 omar looks
  | omar: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
ann looks
  | omar's phone rings: "Urgent message"
  | ann: [fever] urgent to omar: "Bed 2: fever" | Waiting for Omar
omar looks
  | omar: [fever] urgent from ann: "Bed 2: fever" | Waiting for you | 1 unread
