# A system cannot take a page, and neither can somebody who has never had a device. The page stays with its forwarder.
staff ana marta
staff ben without phones
system lab

10:00 ana pages marta urgent "Bed 11: the drain is full" as drain
  | marta's phone rings: "Urgent message"
marta forwards drain to ben
marta looks
  | marta: [drain] urgent from ana: "Bed 11: the drain is full" | Waiting for you (not forwarded: Ben has no device that can take a page)
  | marta:   from you, forwarding to ben: "Forwarded to ben." | Not forwarded
marta forwards drain to lab
marta opens drain
  | marta: [drain] urgent from ana: "Bed 11: the drain is full" | Waiting for you (not forwarded: lab has no device that can take a page)
  | marta:   from you, forwarding to ben: "Forwarded to ben." | Not forwarded
  | marta:   from you, forwarding to lab: "Forwarded to lab." | Not forwarded
  | marta:   buttons: take cant forward finish
ana looks
  | ana: [drain] urgent to marta: "Bed 11: the drain is full" | Waiting for Marta
