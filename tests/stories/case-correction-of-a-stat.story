# A cover has taken a STAT that its addressee never opened. Both get the correction, and only the cover must confirm it.
staff ana marta ben
role %medicine held by marta then ben

10:00:00 ana pages %medicine stat "Bed 4 unresponsive" as wrong
  | marta's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | ben's phone rings: "STAT message"
  | marta's phone rings: "STAT message", 4 times
10:02:15 ben takes wrong
ana corrects wrong to "Bed 14 unresponsive" as right
  | ben's phone rings: "Urgent message"
  | marta's phone rings: "STAT message"
marta, ben look
  | marta: [right] STAT from ana for %medicine: "Bed 14 unresponsive" | Waiting for you | 1 unread | banner: answer
  | ben: [wrong] STAT from ana as cover for %medicine: "Bed 4 unresponsive" | Corrected | banner: changed
  | ben: [right] STAT from ana for %medicine: "Bed 14 unresponsive" | Waiting for you | 1 unread
ben takes right
10:05:15 ana, marta look
  | ana: [right] STAT to %medicine: "Bed 14 unresponsive" | Taken by Ben
  | marta: [right] STAT from ana for %medicine: "Bed 14 unresponsive" | Taken by Ben | 1 unread
