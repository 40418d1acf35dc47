# A nurse sends a photo with a caption.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 8: the wound today" with a photo as wound
  | marta's phone rings: "New message"
10:02 marta opens wound
  | marta: [wound] from ana for %medicine: "Bed 8: the wound today" with a photo | Waiting for you
  | marta:   buttons: take cant forward finish
ana looks
  | ana: [wound] to %medicine: "Bed 8: the wound today" with a photo | Waiting for Marta
