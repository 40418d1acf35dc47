# An open app reminds the taker of a corrected STAT until she opens the correction.
staff ana marta
marta keeps the app open

10:00:00 ana pages marta stat "Ward 4: arrest" as page
  | marta's open app announces a message: stat
marta takes page
10:00:40 ana corrects page to "Ward 14: arrest"
  | marta's open app announces a message: urgent
  | marta's open app reminds of a STAT
  | marta's open app reminds of a STAT, 2 times
  | marta's phone rings: "STAT message", 2 times
10:01:55 marta opens page
  | marta: [page] STAT from ana: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you
  | marta:   urgent from ana, correcting: "Ward 14: arrest"
  | marta:   buttons: forward finish
10:06 ana, marta look
  | ana: [page] STAT to marta: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by Marta
  | marta: [page] STAT from ana: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you
