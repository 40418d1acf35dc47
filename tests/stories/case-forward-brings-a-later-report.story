# Tom forwards a result, which brings its later report along. Nina can take that page too, and write on it.
staff tom nina
system lab

10:00 lab reports to tom urgent "Bed 4: Na 118" with key sodium of order blood as sodium
  | tom's phone rings: "Urgent message"
tom takes sodium
lab reports to tom urgent "Bed 4: K 6.1" with key potassium of order blood as potassium
  | tom's phone rings: "Urgent message"
tom opens potassium
  | tom: [potassium] urgent from lab: "Bed 4: K 6.1" | Done
  | tom:   buttons: take forward
10:01 tom forwards sodium to nina
  | nina's phone rings: "Urgent message"
nina takes sodium
nina takes potassium
nina writes on potassium "I will repeat it"
10:03 nina, tom look
  | nina: [sodium] urgent from lab for @tom: "Bed 4: Na 118" | Taken by you | caution: Passed on by Tom, who says that it is from lab | Later report exists
  | nina: [potassium] urgent from lab for @tom: "Bed 4: K 6.1" | Taken by you | caution: Passed on by Tom, who says that it is from lab
  | tom: [sodium] urgent from lab: "Bed 4: Na 118" | Taken by Nina | Later report exists
  | tom: [potassium] urgent from lab: "Bed 4: K 6.1" | Taken by Nina | 1 unread
  | tom:   from nina: "I will repeat it"
