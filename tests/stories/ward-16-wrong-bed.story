# A nurse notices that she has named the wrong bed. The doctor has already answered, so she must confirm the correction.
# Her order stays under the old heading.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 4 needs insulin" as wrong
  | marta's phone rings: "New message"
marta writes on wrong "Give 40"
  | ana's phone rings: "New message"
ana corrects wrong to "Bed 14 needs insulin" as right
  | marta's phone rings: "New message"
marta looks
  | marta: [wrong] from ana for %medicine: "Bed 4 needs insulin" | Corrected | banner: changed
  | marta: [right] from ana for %medicine: "Bed 14 needs insulin" | Waiting for you | 1 unread
marta opens wrong
  | marta: [wrong] from ana for %medicine: "Bed 4 needs insulin" | Corrected | banner: changed
  | marta:   from you: "Give 40" | Read
  | marta:   buttons: finish
marta finishes wrong
ana, marta look
  | ana: [right] to %medicine: "Bed 14 needs insulin" | Waiting for Marta
  | marta: [right] from ana for %medicine: "Bed 14 needs insulin" | Waiting for you | 1 unread
