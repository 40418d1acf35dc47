# The doctor adds an order after the nurse has thanked her. It rings, and the page is open again until it is seen.
staff ana marta
role %medicine held by marta

09:00 ana pages %medicine "Bed 7: temperature 38.4" as fever
  | marta's phone rings: "New message"
09:01 marta writes on fever "Paracetamol ordered"
  | ana's phone rings: "New message"
09:02 ana thanks for fever
ana, marta look
  | ana: nothing is waiting
  | marta: nothing is waiting
09:20 marta writes on fever "Take blood cultures first"
  | ana's phone rings: "New message"
ana, marta look
  | ana: [fever] to %medicine: "Bed 7: temperature 38.4" | Done | 1 unread
  | ana:   from marta: "Take blood cultures first"
  | marta: [fever] from ana for %medicine: "Bed 7: temperature 38.4" | Done (Not seen yet)
