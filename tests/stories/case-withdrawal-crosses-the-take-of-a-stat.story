# Marta withdraws her forward of a result in a dead spot, while Ben takes it. He is rung, and the desk hears that nobody has it.
staff marta ben desk
system lab
last resort is desk

10:00 lab reports to marta stat "Bed 4: K 7.1" as result
  | marta's phone rings: "STAT message"
marta forwards result to ben as wrong
  | ben's phone rings: "Urgent message"
marta loses the signal
marta withdraws wrong
  | ben's phone rings: "STAT message"
ben takes result
10:00:40 marta has a signal again
marta looks
  | ben's phone rings: "Urgent message"
  | marta: [result] STAT from lab: "Bed 4: K 7.1" | Waiting for you
  | desk's phone rings: "Urgent message"
10:05 ben, desk look
  | ben: [result] STAT from lab for @marta | Withdrawn | caution: Withdrawn by Marta, who passed it on | 1 unread
  | ben:   [wrong] from marta, forwarding to ben | Withdrawn
  | desk: urgent from wardpost: "Automatic notice: a STAT from lab to marta, sent at 22:13 UTC, was forwarded and then withdrawn from the colleague who had taken it. Nobody has taken it since. Call marta." | Waiting for you | 1 unread
