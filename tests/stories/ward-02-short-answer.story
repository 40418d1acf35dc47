# A doctor answers in one word, and taps nothing else. The nurse hears of it, and both read "Answered".
staff ana marta
role %medicine held by marta

14:00 ana pages %medicine "Bed 3 needs a laxative" as laxative
  | marta's phone rings: "New message"
14:02 marta writes on laxative "Ordered"
  | ana's phone rings: "New message"
14:03 ana opens laxative
  | ana: [laxative] to %medicine: "Bed 3 needs a laxative" | Answered by Marta
  | ana:   from marta: "Ordered"
  | ana:   buttons: forward finish thank
ana, marta look
  | ana: [laxative] to %medicine: "Bed 3 needs a laxative" | Answered by Marta
  | marta: [laxative] from ana for %medicine: "Bed 3 needs a laxative" | Answered by you
