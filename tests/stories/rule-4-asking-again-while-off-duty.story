# Ana forgot to go on duty, and asks again on last night's page. The order rings her.
staff ana marta

06:00 ana pages marta routinely "Bed 3 is in pain" as pain
  | marta's phone rings: "New message"
marta finishes pain
07:00 ana goes off duty
22:00 ana writes on pain "The pain is back"
  | marta's phone rings: "New message"
22:06 marta finishes pain with "Morphine 5 mg now"
  | ana's phone rings: "New message"
22:10 marta triages
  | marta: waiting: [pain] | Done (Not seen yet)
