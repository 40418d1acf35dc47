# A glance at home does not end the deadline of an Urgent order. Ana's Thanks does, because she then answers for it.
staff ana marta

06:50 ana pages marta routinely "Bed 5: gentamicin level 4.1" as level
  | marta's phone rings: "New message"
07:00 ana goes off duty
07:10 marta finishes level with urgent "Stop the gentamicin"
  | ana's phone rings: "Urgent message"
07:12 ana opens level
  | ana: [level] to marta: "Bed 5: gentamicin level 4.1" | Done
  | ana:   urgent from marta: "Stop the gentamicin"
  | ana:   buttons: forward finish thank
  | marta's phone rings: "An urgent page has come back to you"
07:21 marta looks
  | marta: [level] from ana: "Bed 5: gentamicin level 4.1" | Ana has gone: choose somebody (Not seen: call) | banner: call
ana thanks for level
marta looks
  | marta: nothing is waiting
