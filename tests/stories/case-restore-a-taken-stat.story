# Ana's phone has missed the Take, so it raises the STAT again. Marta's phone repeats her Take by itself.
staff ana marta
operator makes a backup

02:10 ana pages marta stat "Bed 3 unresponsive" as collapse
  | marta's phone rings: "STAT message"
marta takes collapse
operator restores the cluster
ana, marta look
  | marta's phone rings: "STAT message"
  | ana: [collapse] STAT to marta: "Bed 3 unresponsive" | Waiting for Marta | Sent again
  | marta: [collapse] STAT from ana: "Bed 3 unresponsive" | Taken by you | Sent again
02:20 ana, marta look
  | ana: [collapse] STAT to marta: "Bed 3 unresponsive" | Taken by Marta | Sent again
  | marta: [collapse] STAT from ana: "Bed 3 unresponsive" | Taken by you | Sent again
