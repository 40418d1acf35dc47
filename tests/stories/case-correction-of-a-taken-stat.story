# Marta runs to the wrong ward. The correction rings and telephones her as a STAT until she opens it.
staff ana marta
telephones for marta
role %medicine held by marta

10:00:00 ana pages %medicine stat "Ward 4: arrest" as page
  | marta's phone rings: "STAT message"
marta takes page
10:00:40 ana corrects page to "Ward 14: arrest"
  | marta's phone rings: "STAT message"
  | marta's phone rings: "STAT message"
  | the telephone of marta rings
10:01:25 ana, marta look
  | ana: [page] STAT to %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Marta has not seen the correction
  | marta: [page] STAT from ana for %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you | 1 unread | banner: answer
  | ana's phone rings: "Urgent message not answered"
  | marta's phone rings: "STAT message", 3 times
  | the telephone of marta rings
10:02:55 ana looks
  | ana: [page] STAT to %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Marta has not seen the correction (Not seen by Marta: call) | banner: call
marta opens page
  | marta: [page] STAT from ana for %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you
  | marta:   urgent from ana, correcting: "Ward 14: arrest"
  | marta:   buttons: forward finish
10:06 ana, marta look
  | ana: [page] STAT to %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by Marta
  | marta: [page] STAT from ana for %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by you
