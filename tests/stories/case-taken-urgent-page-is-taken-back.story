# Marta recalls a forward that Ben has taken, and does nothing more. He is rung, and Ana is told to call.
staff ana marta ben

10:00 ana pages marta urgent "Bed 4 is bleeding" as bleed
  | marta's phone rings: "Urgent message"
marta forwards bleed to ben as wrong
  | ben's phone rings: "Urgent message"
ben takes bleed
10:01 marta withdraws wrong
  | ben's phone rings: "Urgent message"
10:02 ana, ben triage
  | ana: waiting: [bleed] | Waiting for Marta
  | ben: waiting: [bleed] | Withdrawn | caution: Withdrawn by Marta, who passed it on | 1 unread
  | ana's phone rings: "Urgent message not answered"
10:12 ana triages
  | ana: needs me: [bleed] | No answer: call (waiting for Marta) | banner: call | red
marta takes bleed
ana triages
  | ana: waiting: [bleed] | Taken by Marta
