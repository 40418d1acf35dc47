# A routine page is not raised again. A Take that was queued is refused aloud, and a forward begins a new page.
staff ana marta ben
operator makes a backup

09:00 ana pages marta routinely "Bed 9 needs a fluid order" as fluids
  | marta's phone rings: "New message"
ana writes on fluids "She is nil by mouth"
marta looks
  | marta: [fluids] from ana: "Bed 9 needs a fluid order" | Waiting for you | 2 unread
  | marta:   from ana: "She is nil by mouth"
marta loses the signal
marta takes fluids
  | marta's app warns: not sent yet
operator restores the cluster
marta has a signal again
ana, marta look
  | marta's phone rings: "New message"
  | ana: [fluids] to marta: "Bed 9 needs a fluid order" | Waiting for Marta (No longer tracked)
  | ana:   from you: "She is nil by mouth" | Sent
  | marta: [fluids] from ana: "Bed 9 needs a fluid order" | Waiting for you (your Take was not sent: the page is no longer tracked)
  | marta:   from ana: "She is nil by mouth"
marta forwards fluids to ben
  | ben's phone rings: "New message"
ben looks
  | ben: from marta: "Forwarded from Ana, 2023-11-14 22:13 UTC: Bed 9 needs a fluid order Ana: She is nil by mouth" | Waiting for you | 1 unread
