# A cover has taken the STAT. He opens the correction, so the fallback hears nothing.
staff marta tom desk
system lab
fallback is desk
cover of marta is tom

08:00 lab reports to marta stat "Bed 4: K 6.9" with key k of order f1 as potassium
  | marta's phone rings: "STAT message"
  | marta's phone rings: "STAT message", 4 times
  | tom's phone rings: "STAT message"
08:02:10 tom takes potassium
08:03 lab reports to marta urgent "Bed 4: K 4.1" with key rerun correcting order f1 as correction
  | marta's phone rings: "Urgent message"
  | tom's phone rings: "Urgent message"
tom opens correction
  | tom: [correction] urgent from lab for @marta: "Bed 4: K 4.1" | Done
  | tom:   buttons: take forward
marta looks
  | marta: [correction] urgent from lab: "Bed 4: K 4.1" | Waiting for you | 1 unread
  | marta: [potassium] STAT from lab: "Bed 4: K 6.9" | Taken by Tom | Later report exists | 1 unread
08:14 desk looks
  | desk: nothing is waiting
