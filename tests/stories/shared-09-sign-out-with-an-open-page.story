# A nurse signs out although nobody has answered her urgent page. Tom is the role's next step.
known fault: After ten minutes the page should go on to Tom. Nobody is told that it has no answer.
policy history_hours is 72
policy shift_hours is 13
staff marta tom
staff ana without phones
ana signs in on a shared phone
role %medicine held by marta then tom

19:25 ana pages %medicine urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
19:27 ana signs out
  | ana: is warned: [sats] urgent to %medicine: "Bed 6: sats 88" | Waiting for Marta
19:37 tom, marta look
  | tom: nothing is waiting
  | marta: [sats] urgent from ana for %medicine: "Bed 6: sats 88" | Waiting for you | 1 unread
