# A routine page has no answer. The nurse nudges without typing, and is told to call when that is not seen in time.
staff ana marta
role %medicine held by marta

09:00 ana pages %medicine "Bed 9 needs a fluid order" as fluids
  | marta's phone rings: "New message"
09:20 ana writes on fluids urgent ""
  | marta's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
09:31 ana looks
  | ana: [fluids] to %medicine: "Bed 9 needs a fluid order" | Waiting for Marta (Not seen by Marta: call) | banner: call
  | ana:   urgent from you: "Please look at this page." | Sent
marta opens fluids
  | marta: [fluids] from ana for %medicine: "Bed 9 needs a fluid order" | Waiting for you
  | marta:   urgent from ana: "Please look at this page."
  | marta:   buttons: take cant forward finish
marta takes fluids
ana looks
  | ana: [fluids] to %medicine: "Bed 9 needs a fluid order" | Taken by Marta
  | ana:   urgent from you: "Please look at this page." | Read
