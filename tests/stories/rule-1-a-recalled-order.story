# Marta recalls an order for which Ana has thanked her. The page is on both lists again, and a glance does not clear Ana's.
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
ana, marta triage
  | ana: needs me: [glucose] | Waiting for Marta
  | marta: needs me: [glucose] | Waiting for you
02:05 marta finishes glucose with "Give 4 units"
  | ana's phone rings: "New message"
ana thanks for glucose
ana, marta triage
