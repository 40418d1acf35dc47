# Ana forgot to go on duty. The order on the page that she sends rings her, but one on the page that she left behind comes back.
staff ana marta

06:50 ana pages marta routinely "Bed 1 needs fluids" as fluids
  | marta's phone rings: "New message"
07:00 ana goes off duty
07:10 marta finishes fluids with "Saline, 1 litre"
  | ana's phone rings: "New message"
22:00 ana pages marta routinely "Bed 3 is in pain" as pain
  | marta's phone rings: "New message"
22:02 marta takes pain
22:06 marta finishes pain with "Morphine 5 mg now"
  | ana's phone rings: "New message"
22:10 marta triages
  | marta: needs me: [fluids] | Ana has gone: choose somebody (Not seen yet)
  | marta: waiting: [pain] | Done (Not seen yet)
22:20 ana goes off duty
  | marta's phone rings: "A page has come back to you"
22:21 marta triages
  | marta: needs me: [fluids] | Ana has gone: choose somebody (Not seen yet)
  | marta: needs me: [pain] | Ana has gone: choose somebody (Not seen yet)
