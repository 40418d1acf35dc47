# A nurse withdraws a page that the doctor has read. It stays on her list until she confirms that.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 4 needs insulin" as wrong
  | marta's phone rings: "New message"
marta opens wrong
  | marta: [wrong] from ana for %medicine: "Bed 4 needs insulin" | Waiting for you
  | marta:   buttons: take cant forward finish
ana withdraws wrong
  | marta's phone rings: "New message"
marta looks
  | marta: [wrong] from ana for %medicine | Withdrawn | banner: changed
marta finishes wrong
marta looks
  | marta: nothing is waiting
