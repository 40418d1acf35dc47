# Marta takes a STAT in the lift, while Ana corrects its ward. Her Take stands, and she is rung until she opens the correction.
staff ana marta

10:00:00 ana pages marta stat "Ward 4: arrest" as page
  | marta's phone rings: "STAT message"
marta opens page
  | marta: [page] STAT from ana: "Ward 4: arrest" | Waiting for you | banner: answer
  | marta:   buttons: take cant forward finish
marta loses the signal
marta takes page
  | marta's app warns: not sent yet
10:00:20 ana corrects page to "Ward 14: arrest"
10:00:45 marta has a signal again
  | marta's phone rings: "STAT message"
marta, ana look
  | marta: [page] STAT from ana: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you | 1 unread | banner: answer
  | ana: [page] STAT to marta: "Ward 14: arrest" | was "Ward 4: arrest" | Marta has not seen the correction
  | marta's phone rings: "STAT message"
10:01:30 marta opens page
  | marta: [page] STAT from ana: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you
  | marta:   urgent from ana, correcting: "Ward 14: arrest"
  | marta:   buttons: forward finish
10:06 ana looks
  | ana: [page] STAT to marta: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by Marta
