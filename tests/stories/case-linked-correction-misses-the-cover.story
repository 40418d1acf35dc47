# A cover has taken the STAT. Only the addressee takes its correction, so she and the last resort are told.
staff marta tom desk
system lab
last resort is desk
cover of marta is tom

08:00 lab reports to marta stat "Bed 4: K 6.9" with key k of order f1 as potassium
  | marta's phone rings: "STAT message"
  | marta's phone rings: "STAT message", 4 times
  | tom's phone rings: "STAT message"
08:02:10 tom takes potassium
08:03 lab reports to marta stat "Bed 4: K 2.4" with key rerun correcting order f1 as correction
  | marta's phone rings: "STAT message"
  | tom's phone rings: "STAT message"
marta takes correction
  | desk's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
08:05:20 desk looks
  | desk: urgent from wardpost: "Automatic notice: at 22:16 UTC, lab corrected a page that tom has seen, and they have not opened the correction. Tell them not to rely on the earlier text." | Waiting for you | 1 unread
