# A nurse notices that she has named the wrong bed. The doctor has already read it, so she withdraws it and pages again.
known fault: Marta should be told that the page which she has read was wrong. It only vanishes from her list.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 4 needs insulin" as wrong
  | marta's phone rings: "New message"
marta opens wrong
  | marta: [wrong] from ana for %medicine: "Bed 4 needs insulin" | Waiting for you
  | marta:   buttons: take cant forward finish
ana withdraws wrong
ana pages %medicine "Bed 14 needs insulin" as right
  | marta's phone rings: "New message"
marta looks
  | marta: [right] from ana for %medicine: "Bed 14 needs insulin" | Waiting for you | 1 unread
marta opens wrong
  | marta: [wrong] from ana for %medicine | Withdrawn
