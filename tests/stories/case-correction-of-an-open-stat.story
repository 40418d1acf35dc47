# An open STAT is corrected, and the correction is taken. The old STAT never escalates.
staff ana marta ben
role %medicine held by marta then ben

10:00:00 ana pages %medicine stat "Bed 4 unresponsive" as wrong
  | marta's phone rings: "STAT message"
ana corrects wrong to "Bed 14 unresponsive" as right
  | marta's phone rings: "STAT message"
marta looks
  | marta: [right] STAT from ana for %medicine: "Bed 14 unresponsive" | Waiting for you | 1 unread | banner: answer
marta takes right
10:05:15 ana, ben look
  | ana: [right] STAT to %medicine: "Bed 14 unresponsive" | Taken by Marta
  | ben: nothing is waiting
