# Five pages and a follow-up wait for Omar, and their senders are asleep. Ben joins the team, and Omar leaves it.
# The laboratory then corrects one result.
#
# The earlier texts were not encrypted for Ben, who was no member, and the cluster cannot read them. So Ben gets notices
# that say whom to call. The desk has keys, and gets the STATs and the laboratory's urgent result once Omar has left.
staff ann omar ben desk
system lab
last resort is desk
team #icu of omar

10:00:00 ann pages #icu stat "Bed 1: chest pain" as pain
  | omar's phone rings: "STAT message"
ann writes on pain "I meant bed 11"
  | omar's phone rings: "STAT message"
ann pages #icu urgent "Bed 2: fever" as fever
  | omar's phone rings: "STAT message"
lab reports to #icu stat "Bed 3: potassium 6.8" as potassium
  | omar's phone rings: "STAT message"
lab reports to #icu urgent "Bed 4: haemoglobin 71" as anaemia
  | omar's phone rings: "STAT message"
lab reports to #icu stat "Bed 5: sodium 118" with key k5 as sodium
  | omar's phone rings: "STAT message"
operator adds ben to #icu
  | ann's phone rings: "A colleague cannot read your message yet"
  | ben's phone rings: "STAT message"
operator removes omar from #icu
  | desk's phone rings: "STAT message", 2 times
  | ann's phone rings: "STAT not acknowledged"
  | ben's phone rings: "STAT message"
  | desk's phone rings: "STAT message"
10:00:17 lab reports to #icu stat "Bed 5: sodium 138" with key k5 as correction
  | ben's phone rings: "STAT message"
  | desk's phone rings: "STAT message"
  | omar's phone rings: "STAT message"
ben, desk look
  | ben: STAT from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread | banner: answer
  | ben: STAT from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread | banner: answer
  | ben: [correction] STAT from lab for #icu: "Bed 5: sodium 138" | Waiting for #icu | 1 unread | banner: answer
  | ben: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: urgent from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | desk: [pain] STAT from ann as cover for #icu: "Bed 1: chest pain" | Waiting for you | 2 unread | banner: answer
  | desk:   urgent from ann: "I meant bed 11"
  | desk: [potassium] STAT from lab as cover for #icu: "Bed 3: potassium 6.8" | Waiting for you | 1 unread | banner: answer
  | desk: [correction] STAT from lab as cover for #icu: "Bed 5: sodium 138" | Waiting for you | 1 unread | banner: answer
  | desk: [anaemia] urgent from lab for #icu: "Bed 4: haemoglobin 71" | Waiting for you | 1 unread
# Whoever has a text can give it to Ben.
desk forwards potassium to ben
  | ben's phone rings: "Urgent message"
ben takes potassium
desk takes pain
ben takes correction
# Only Ann's and Omar's phones have the text about the fever. Ann was woken at once, and is rung again at the deadline.
  | ann's phone rings: "Urgent message not answered"
  | ben's phone rings: "Urgent message", 3 times
10:10:45 ben looks
  | ben: [potassium] STAT from lab for #icu: "Bed 3: potassium 6.8" | Taken by you | caution: Passed on by Desk. Check with lab
  | ben: [correction] STAT from lab for #icu: "Bed 5: sodium 138" | Taken by you
  | ben: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: urgent from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: STAT from ann: a notice without the text | Taken by Desk | caution: Check with the sender | 1 unread
# Her phone then sends Ben the page that still waits, but not the STAT that the desk has taken.
ann looks
  | ben's phone rings: "Urgent message"
  | ann: [pain] STAT to #icu: "Bed 1: chest pain" | Taken by Desk
  | ann:   urgent from you: "I meant bed 11" | Sent (read by Desk)
  | ann: [fever] urgent to #icu: "Bed 2: fever" | No answer: call (waiting for #icu) | banner: call
ben looks
  | ben: [potassium] STAT from lab for #icu: "Bed 3: potassium 6.8" | Taken by you | caution: Passed on by Desk. Check with lab
  | ben: [correction] STAT from lab for #icu: "Bed 5: sodium 138" | Taken by you
  | ben: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: [fever] urgent from ann for #icu: "Bed 2: fever" | Waiting for #icu | 1 unread
  | ben: urgent from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | ben: STAT from ann: a notice without the text | Taken by Desk | caution: Check with the sender | 1 unread
