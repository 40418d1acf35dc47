# Marta withdraws her forward in a dead spot, while Sam passes the page on. Tom, who takes it, keeps the text.
staff ana marta sam tom

10:00 ana pages marta urgent "Bed 11: the drain is full" as drain
  | marta's phone rings: "Urgent message"
marta forwards drain to sam as first
  | sam's phone rings: "Urgent message"
marta loses the signal
marta withdraws first
sam forwards drain to tom
  | tom's phone rings: "Urgent message"
tom takes drain
10:02 marta has a signal again
sam looks
  | sam: nothing is waiting
tom opens drain
  | tom: [drain] urgent from ana for @marta: "Bed 11: the drain is full" | Taken by you
  | tom:   [first] from marta, forwarding to sam: "Forwarded to sam."
  | tom:   from sam, forwarding to tom: "Forwarded to tom."
  | tom:   buttons: forward finish
ana, marta look
  | ana: [drain] urgent to marta: "Bed 11: the drain is full" | Taken by Tom
  | tom's phone rings: "New message"
  | marta: nothing is waiting
