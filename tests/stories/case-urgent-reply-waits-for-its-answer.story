# Marta glances at an Urgent reply and does nothing. Ana is told to call until Marta answers.
staff ana marta

02:00 ana pages marta routinely "Bed 3: BP 100/60" as first
  | marta's phone rings: "New message"
02:02 marta finishes first with "Check it again"
  | ana's phone rings: "New message"
02:05 ana writes on first urgent "BP now 70/40"
  | marta's phone rings: "Urgent message"
02:06 marta opens first
  | marta: [first] from ana: "Bed 3: BP 100/60" | Waiting for you
  | marta:   from you: "Check it again" | Read
  | marta:   urgent from ana: "BP now 70/40"
  | marta:   buttons: take cant forward finish
  | ana's phone rings: "Urgent message not answered"
02:20 ana triages
  | ana: needs me: [first] | Waiting for Marta (No answer from Marta: call) | banner: call | red
ana opens the details of first
  | ana: Marta | Read
  | ana: Marta has not opened or answered your Urgent text in time.
  | ana: Who has this page: Marta.
02:21 marta writes on first "Coming"
  | ana's phone rings: "New message"
02:22 ana triages
  | ana: needs me: [first] | Answered by Marta | 1 unread
