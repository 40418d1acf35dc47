# Opening an Urgent reply ends its deadline, and the page does not climb. A patient who gets worse needs a new urgent page.
staff ana marta tom
cover of marta is tom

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
02:20 ana, tom triage
  | ana: waiting: [first] | Waiting for Marta
