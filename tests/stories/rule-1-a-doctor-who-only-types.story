# A doctor answers a routine page by typing, and taps nothing. The page is answered, and ends by itself.
staff ana marta
role %medicine held by marta

09:00 ana pages %medicine "Bed 12 cannot sleep" as sleep
  | marta's phone rings: "New message"
09:01 marta writes on sleep "Zopiclone ordered"
  | ana's phone rings: "New message"
marta looks
  | marta: [sleep] from ana for %medicine: "Bed 12 cannot sleep" | Answered by you (Not seen yet)
09:02 ana opens sleep
  | ana: [sleep] to %medicine: "Bed 12 cannot sleep" | Answered by Marta
  | ana:   from marta: "Zopiclone ordered"
  | ana:   buttons: forward finish thank
ana, marta look
  | ana: [sleep] to %medicine: "Bed 12 cannot sleep" | Answered by Marta
  | marta: [sleep] from ana for %medicine: "Bed 12 cannot sleep" | Answered by you
21:05 ana, marta look
  | ana: nothing is waiting
  | marta: nothing is waiting
