# Sam has passed the page on, so Marta's recall comes too late, and Tom keeps the page with its text.
staff ana marta sam tom

10:00 ana pages marta urgent "Bed 11: the drain is full" as drain
  | marta's phone rings: "Urgent message"
marta forwards drain to sam as first
  | sam's phone rings: "Urgent message"
sam forwards drain to tom
  | tom's phone rings: "Urgent message"
tom takes drain
10:02 marta withdraws first
  | marta: error invalid: the page has been passed on, so this forward cannot be withdrawn
tom opens drain
  | tom: [drain] urgent from ana for @marta: "Bed 11: the drain is full" | Taken by you
  | tom:   [first] from marta, forwarding to sam: "Forwarded to sam."
  | tom:   from sam, forwarding to tom: "Forwarded to tom."
  | tom:   buttons: forward finish
ana, marta, sam look
  | ana: [drain] urgent to marta: "Bed 11: the drain is full" | Taken by Tom
  | marta: nothing is waiting
  | sam: nothing is waiting
