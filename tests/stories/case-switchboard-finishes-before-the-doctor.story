# The operator's Done does not take the page from a doctor who has written on it. A typed "Thanks" alarms nobody.
staff ana marta sam
role %medicine held by marta
last resort is sam

03:00:00 ana pages %medicine stat "Bed 7: pulse 38" as pulse
  | marta's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | marta's phone rings: "STAT message", 4 times
  | sam's phone rings: "STAT message"
03:02:15 sam takes pulse
marta writes on pulse "Give atropine"
  | ana's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message"
sam finishes pulse
ana writes on pulse "Thanks"
  | marta's phone rings: "Urgent message"
marta opens pulse
  | marta: [pulse] STAT from ana for %medicine: "Bed 7: pulse 38" | Waiting for you
  | marta:   urgent from you: "Give atropine" | Read
  | marta:   urgent from ana: "Thanks"
  | marta:   buttons: take cant forward finish
03:14 ana, marta, sam triage
  | ana: waiting: [pulse] | Waiting for Marta
  | marta: needs me: [pulse] | Waiting for you
  | sam: waiting: [pulse] | Waiting for Marta | 1 unread
