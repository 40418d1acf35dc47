# An Urgent reply that is only opened warns its writer, but the page does not climb to the cover.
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
  | ana's phone rings: "Urgent message not answered"
02:20 ana, tom triage
  | ana: needs me: [first] | Waiting for Marta (No answer from Marta: call) | banner: call | red
