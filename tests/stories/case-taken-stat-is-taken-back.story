# Marta recalls the forward of a STAT that Ben has taken, and does nothing more. Ana is told to call.
staff ana marta ben

10:00 ana pages marta stat "Bed 4 is bleeding" as bleed
  | marta's phone rings: "STAT message"
marta forwards bleed to ben as wrong
  | ben's phone rings: "Urgent message"
ben takes bleed
  | ben's phone rings: "STAT message"
10:01 marta withdraws wrong
  | ben's phone rings: "Urgent message"
10:02 ana triages
  | ana: waiting: [bleed] | Waiting for Marta
  | ana's phone rings: "Urgent message not answered"
10:03:30 ana triages
  | ana: needs me: [bleed] | No answer: call (waiting for Marta) | banner: call | red
marta takes bleed
ana triages
  | ana: waiting: [bleed] | Taken by Marta
