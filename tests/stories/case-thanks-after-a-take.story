# A doctor takes a STAT and is on her way. The nurse types her thanks, which the doctor has no time to open.
known fault: Thanks should ring nobody, and the page should go on reading "Taken by Marta".
staff ana marta

02:00:00 ana pages marta stat "Bed 3: chest pain" as pain
  | marta's phone rings: "STAT message"
marta takes pain
ana writes on pain "Thanks"
  | marta's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
02:11 ana looks
  | ana: [pain] STAT to marta: "Bed 3: chest pain" | No answer: call (Marta has not opened your follow-up) | banner: call
  | ana:   urgent from you: "Thanks" | Not delivered: call
