# The laboratory cancels two STATs. Marta may be acting on the one that she has opened, so she has to confirm that one.
staff marta
system lab

10:00:00 lab reports to marta stat "Bed 3: K 7.1" with key k as potassium
  | marta's phone rings: "STAT message"
marta opens potassium
  | marta: [potassium] STAT from lab: "Bed 3: K 7.1" | Waiting for you | banner: answer
  | marta:   buttons: take cant forward finish
10:00:10 lab reports to marta stat "Bed 8: Hb 5.0" with key hb as blood
  | marta's phone rings: "STAT message"
10:00:15 lab cancels potassium
  | marta's phone rings: "STAT taken back"
10:00:20 lab cancels blood
  | marta's phone rings: "STAT taken back"
10:01 marta looks
  | marta: [potassium] STAT from lab: "Bed 3: K 7.1" | Withdrawn | banner: changed
marta finishes potassium
marta looks
  | marta: nothing is waiting
