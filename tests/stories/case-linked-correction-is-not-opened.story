# A cancellation replaces nothing, but the doctor who took the STAT must open it. A normal final report alarms nobody.
staff marta desk
system lab
fallback is desk

08:00 lab reports to marta stat "Bed 4: K 6.9" with key k of order f1 as potassium
  | marta's phone rings: "STAT message"
marta takes potassium
08:01 lab reports to marta urgent "Bed 4: Na 138" of order f1 as sodium
  | marta's phone rings: "Urgent message"
lab reports to marta routine "Bed 4: cancelled, wrong patient" correcting order f1 as cancellation
  | marta's phone rings: "Urgent message"
marta looks
  | marta: [potassium] STAT from lab: "Bed 4: K 6.9" | Taken by you | Later report exists
  | marta: [sodium] urgent from lab: "Bed 4: Na 138" | Waiting for you | Later report exists | 1 unread
  | marta: [cancellation] urgent from lab: "Bed 4: cancelled, wrong patient" | Waiting for you | 1 unread
  | desk's phone rings: "Urgent message"
08:12 desk looks
  | desk: [cancellation] urgent from lab for @marta: "Bed 4: cancelled, wrong patient" | Waiting for you | 1 unread
