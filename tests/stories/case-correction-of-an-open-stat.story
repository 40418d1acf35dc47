# An open STAT is corrected, and then taken under the new heading. Nobody is asked to open anything more.
staff ana marta ben
role %medicine held by marta then ben

10:00:00 ana pages %medicine stat "Bed 4 unresponsive" as page
  | marta's phone rings: "STAT message"
ana corrects page to "Bed 14 unresponsive"
marta looks
  | marta: [page] STAT from ana for %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Waiting for you | 2 unread | banner: answer
marta takes page
10:05:15 ana, ben look
  | ana: [page] STAT to %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Taken by Marta
  | ben: nothing is waiting
