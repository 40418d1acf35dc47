# A doctor forwards a page to the right colleague, with a reason. The nurse sees where it went, and types nothing again.
staff ana marta sam
role %medicine held by marta

10:00 ana pages %medicine urgent "Bed 11: the drain is full of blood" as drain
  | marta's phone rings: "Urgent message"
10:01 marta forwards drain to sam "A surgical patient"
  | ana's phone rings: "New message"
  | sam's phone rings: "Urgent message"
ana looks
  | ana: [drain] urgent to %medicine: "Bed 11: the drain is full of blood" | Waiting for Sam (still with Marta) | 1 unread
  | ana:   from marta, forwarding to sam: "A surgical patient"
sam takes drain
ana, marta look
  | ana: [drain] urgent to %medicine: "Bed 11: the drain is full of blood" | Taken by Sam | 1 unread
  | ana:   from marta, forwarding to sam: "A surgical patient"
  | marta: nothing is waiting
