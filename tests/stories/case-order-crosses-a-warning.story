# Marta orders oxycodone without having seen "RR 8". Every phone says so, and her order does not answer that warning.
staff ana marta

10:00 ana pages marta routinely "Bed 4: pain 8 of 10" as page
  | marta's phone rings: "New message"
marta opens page
  | marta: [page] from ana: "Bed 4: pain 8 of 10" | Waiting for you
  | marta:   buttons: take cant forward finish
marta loses the signal
marta finishes page with "Oxycodone 5 mg"
  | marta's app warns: not sent yet
10:01 ana writes on page urgent "RR 8, pinpoint pupils" as warning
10:02 marta has a signal again
  | marta's phone rings: "Urgent message"
marta, ana look
  | ana's phone rings: "New message"
  | marta: [page] from ana: "Bed 4: pain 8 of 10" | Waiting for you (not finished: read what is new) | 1 unread
  | marta:   [warning] urgent from ana: "RR 8, pinpoint pupils"
  | marta:   from you: "Oxycodone 5 mg" | Written before you saw: RR 8, pinpoint pupils | Sent
  | ana: [page] to marta: "Bed 4: pain 8 of 10" | Waiting for Marta (Not seen yet) | 1 unread
  | ana:   [warning] urgent from you: "RR 8, pinpoint pupils" | Delivered
  | ana:   from marta: "Oxycodone 5 mg" | Written before Marta saw: RR 8, pinpoint pupils
10:05 ana opens page
  | ana: [page] to marta: "Bed 4: pain 8 of 10" | Waiting for Marta (Not seen yet)
  | ana:   from marta: "Oxycodone 5 mg" | Written before Marta saw: RR 8, pinpoint pupils
  | ana:   [warning] urgent from you: "RR 8, pinpoint pupils" | Delivered
  | ana:   buttons: forward finish thank
  | ana's phone rings: "Urgent message not answered"
10:12 ana looks
  | ana: [page] to marta: "Bed 4: pain 8 of 10" | Waiting for Marta (Not seen by Marta: call) | banner: call
  | ana:   [warning] urgent from you: "RR 8, pinpoint pupils" | Delivered
  | ana:   from marta: "Oxycodone 5 mg" | Written before Marta saw: RR 8, pinpoint pupils
ana withdraws warning
  | marta's phone rings: "Urgent message"
marta opens page
  | marta: [page] from ana: "Bed 4: pain 8 of 10" | Answered by you (not finished: read what is new)
  | marta:   from you: "Oxycodone 5 mg" | Written before you saw a message that was withdrawn | Read
  | marta:   [warning] urgent from ana | Withdrawn
  | marta:   buttons: take cant forward finish
