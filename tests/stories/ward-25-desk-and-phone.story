# A nurse works at the desk's computer with her phone in her pocket. What she writes or reads on one shows on the other.
staff ana marta
ana/desk enrols

10:00 ana/desk keeps the app open
ana/desk pages marta urgent "Bed 3: glucose 2.9" as glucose
  | marta's phone rings: "Urgent message"
10:01 marta writes on glucose "Give juice, and recheck"
  | ana's phone rings: "Urgent message"
  | ana/desk's open app announces a message: urgent
ana looks
  | ana: [glucose] urgent to marta: "Bed 3: glucose 2.9" | Waiting for Marta | 1 unread
  | ana:   urgent from marta: "Give juice, and recheck"
ana/desk opens glucose
  | ana/desk: [glucose] urgent to marta: "Bed 3: glucose 2.9" | Waiting for Marta
  | ana/desk:   urgent from marta: "Give juice, and recheck"
  | ana/desk:   buttons: forward finish thank
ana looks
  | ana: [glucose] urgent to marta: "Bed 3: glucose 2.9" | Waiting for Marta
