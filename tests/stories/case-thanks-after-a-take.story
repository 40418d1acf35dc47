# A doctor takes a STAT and is on her way. The nurse taps Thanks, which rings nobody and has no deadline.
staff ana marta

02:00:00 ana pages marta stat "Bed 3: chest pain" as pain
  | marta's phone rings: "STAT message"
marta takes pain
ana thanks for pain
02:11 ana looks
  | ana: [pain] STAT to marta: "Bed 3: chest pain" | Taken by Marta
