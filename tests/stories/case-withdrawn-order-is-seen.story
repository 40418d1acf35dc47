# Opening the marker of a withdrawn order ends the deadline of that recall.
staff ana marta

02:00 ana pages marta routinely "Bed 5: glucose 22" as glucose
  | marta's phone rings: "New message"
02:01 marta finishes glucose with "Give 40 units" as order
  | ana's phone rings: "New message"
02:02 ana thanks for glucose
02:03 marta withdraws order
  | ana's phone rings: "New message"
02:04 ana opens glucose
  | ana: [glucose] to marta: "Bed 5: glucose 22" | Waiting for Marta
  | ana:   [order] from marta | Withdrawn
  | ana:   from you: "Thanks" | Sent
  | ana:   buttons: forward finish thank
02:40 marta triages
  | marta: needs me: [glucose] | Waiting for you
