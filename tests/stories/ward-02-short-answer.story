# A doctor answers in one word, and taps nothing else. The nurse hears of it, and both have finished.
known fault: Once Ana has read the answer, the page should count as answered, and wait for nobody.
staff ana marta
role %medicine held by marta

14:00 ana pages %medicine "Bed 3 needs a laxative" as laxative
  | marta's phone rings: "New message"
14:02 marta writes on laxative "Ordered"
  | ana's phone rings: "New message"
14:03 ana opens laxative
  | ana: [laxative] to %medicine: "Bed 3 needs a laxative" | Waiting for Marta
  | ana:   from marta: "Ordered"
  | ana:   buttons: forward finish
ana, marta look
  | ana: [laxative] to %medicine: "Bed 3 needs a laxative" | Waiting for Marta
  | marta: [laxative] from ana for %medicine: "Bed 3 needs a laxative" | Waiting for you
