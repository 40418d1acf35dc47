# A doctor declines a page with a reason. The nurse asks a surgeon instead, without typing it again.
known fault: Sam's phone should not ring again when Marta opens the app, because nothing is new for him.
staff ana marta sam
role %medicine held by marta

10:00 ana pages %medicine urgent "Bed 11: the drain is full of blood" as drain
  | marta's phone rings: "Urgent message"
10:01 marta writes on drain "Not mine, ask surgery"
  | ana's phone rings: "New message"
marta declines drain
  | ana's phone rings: "Urgent message"
ana looks
  | ana: [drain] urgent to %medicine: "Bed 11: the drain is full of blood" | No answer: call | 2 unread | banner: call
  | ana:   urgent from marta: "I can't take this page."
ana forwards drain to sam
  | marta's phone rings: "New message"
  | sam's phone rings: "Urgent message"
10:03 marta looks
  | sam's phone rings: "Urgent message"
  | marta: [drain] urgent from ana for %medicine: "Bed 11: the drain is full of blood" | Waiting for Sam | 1 unread
  | marta:   from ana, forwarding to sam: "Forwarded to Sam."
sam takes drain
ana looks
  | ana: [drain] urgent to %medicine: "Bed 11: the drain is full of blood" | Taken by Sam
