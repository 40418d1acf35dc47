# Marta only glances at the urgent reply, and Ana has left. The last resort is told in her place.
staff ana marta desk
last resort is desk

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
02:07 operator deactivates ana
  | desk's phone rings: "Urgent message"
02:20 desk looks
  | desk: urgent from wardpost: "Automatic notice: marta has not opened a follow-up to a page from ana, sent at 22:13 UTC. Its sender has signed out or has no usable device, and so cannot be warned. Call marta." | Waiting for you | 1 unread
