# Ana has gone home before Marta's Urgent order. It rings the nurse whom Marta chooses as urgent too.
staff ana joy marta

06:40 ana pages marta routinely "Bed 4: potassium 5.9" as result
  | marta's phone rings: "New message"
07:00 ana goes off duty
07:10 marta finishes result with urgent "Stop the potassium"
  | ana's phone rings: "Urgent message"
marta chooses joy for result
  | joy's phone rings: "Urgent message"
joy looks
  | joy: [result] from ana for @marta: "Bed 4: potassium 5.9" | Done | 3 unread
  | joy:   from marta, forwarding to joy: "Forwarded to joy."
