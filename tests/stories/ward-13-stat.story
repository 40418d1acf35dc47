# A STAT needs a few words from the nurse, and one tap from the doctor.
staff ana marta
role %medicine held by marta

04:00:00 ana pages %medicine stat "Bed 3 unresponsive" as collapse
  | marta's phone rings: "STAT message"
marta looks
  | marta: [collapse] STAT from ana for %medicine: "Bed 3 unresponsive" | Waiting for you | 1 unread | banner: answer
marta takes collapse
04:03 ana looks
  | ana: [collapse] STAT to %medicine: "Bed 3 unresponsive" | Taken by Marta
