# A cover has taken a STAT that its addressee never opened. He keeps the page, and only he must open the correction.
staff ana marta ben
role %medicine held by marta then ben

10:00:00 ana pages %medicine stat "Bed 4 unresponsive" as page
  | marta's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | ben's phone rings: "STAT message"
  | marta's phone rings: "STAT message", 4 times
10:02:15 ben takes page
ana corrects page to "Bed 14 unresponsive"
  | ben's phone rings: "STAT message"
marta, ben look
  | marta: [page] STAT from ana for %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Taken by Ben | 1 unread
  | ben: [page] STAT from ana as cover for %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Taken by you | 1 unread | banner: answer
ben opens page
  | ben: [page] STAT from ana as cover for %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Taken by you
  | ben:   urgent from ana, correcting: "Bed 14 unresponsive"
  | ben:   buttons: forward finish
10:05:15 ana, marta look
  | ana: [page] STAT to %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Taken by Ben
  | marta: [page] STAT from ana for %medicine: "Bed 14 unresponsive" | was "Bed 4 unresponsive" | Taken by Ben | 1 unread
