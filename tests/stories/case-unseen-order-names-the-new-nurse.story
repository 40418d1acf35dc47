# Ana has gone, so Marta passes her Urgent order to Joy. The warning names Joy, whom Marta can call.
staff ana joy marta

06:40 ana pages marta routinely "Bed 4: K 5.9" as page
  | marta's phone rings: "New message"
marta takes page
07:00 ana goes off duty
07:10 marta finishes page with urgent "Stop the potassium"
  | ana's phone rings: "Urgent message"
marta chooses joy for page
  | joy's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message not answered"
07:22 marta triages
  | marta: needs me: [page] | Done (Not seen by Joy: call) | banner: call | red
