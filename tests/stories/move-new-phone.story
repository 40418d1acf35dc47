# Five pages and a follow-up wait for Omar, and their senders are asleep. Omar replaces his phone, without history.
# The laboratory then corrects one result.
#
# The earlier texts were encrypted before the new phone had a key, and the cluster cannot read them. So Omar gets notices
# that say whom to call. The desk has keys, and gets the STATs and the laboratory's urgent result within seconds.
staff ann omar desk
system lab
last resort is desk

10:00:00 ann pages omar stat "Bed 1: chest pain" as pain
  | omar's phone rings: "STAT message"
ann writes on pain "I meant bed 11"
  | omar's phone rings: "STAT message"
ann pages omar urgent "Bed 2: fever" as fever
  | omar's phone rings: "STAT message"
lab reports to omar stat "Bed 3: potassium 6.8" as potassium
  | omar's phone rings: "STAT message"
lab reports to omar urgent "Bed 4: haemoglobin 71" as anaemia
  | omar's phone rings: "STAT message"
lab reports to omar stat "Bed 5: sodium 118" with key k5 as sodium
  | omar's phone rings: "STAT message"
omar replaces the phone
  | ann's phone rings: "A colleague cannot read your message yet"
  | desk's phone rings: "STAT message"
  | ann's phone rings: "STAT not acknowledged"
  | desk's phone rings: "STAT message"
  | omar's phone rings: "STAT message"
10:00:17 lab reports to omar stat "Bed 5: sodium 138" with key k5 as correction
  | desk's phone rings: "STAT message"
  | omar's phone rings: "STAT message"
omar, desk look
  | omar: STAT from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread | banner: answer
  | omar: STAT from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread | banner: answer
  | omar: [correction] STAT from lab: "Bed 5: sodium 138" | Waiting for you | 1 unread | banner: answer
  | omar: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: [anaemia] urgent from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: STAT from lab: a notice without the text | Corrected | caution: Check with the sender | 1 unread
  | desk: [pain] STAT from ann as cover for @omar: "Bed 1: chest pain" | Waiting for you | 2 unread | banner: answer
  | desk:   urgent from ann: "I meant bed 11"
  | desk: [potassium] STAT from lab as cover for @omar: "Bed 3: potassium 6.8" | Waiting for you | 1 unread | banner: answer
  | desk: [correction] STAT from lab as cover for @omar: "Bed 5: sodium 138" | Waiting for you | 1 unread | banner: answer
  | desk: [anaemia] urgent from lab for @omar: "Bed 4: haemoglobin 71" | Waiting for you | 1 unread
# Whoever has a text can give it to Omar.
desk forwards potassium to omar
  | omar's phone rings: "Urgent message"
omar takes potassium
desk takes pain
omar takes correction
# Only Ann's phone has the text about the fever. She was woken at once, and is rung again at the deadline.
  | ann's phone rings: "Urgent message not answered"
  | omar's phone rings: "Urgent message", 3 times
10:10:45 omar looks
  | omar: [potassium] STAT from lab: "Bed 3: potassium 6.8" | Taken by you | caution: Passed on by Desk. Check with lab
  | omar: [correction] STAT from lab: "Bed 5: sodium 138" | Taken by you
  | omar: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: [anaemia] urgent from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: urgent from ann: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: STAT from lab: a notice without the text | Corrected | caution: Check with the sender | 1 unread
  | omar: STAT from ann: a notice without the text | Taken by Desk | caution: Check with the sender | 1 unread
omar keeps the app open
ann looks
  | omar's open app announces a message: stat
  | omar's open app announces a message: urgent, 2 times
  | ann: [pain] STAT to omar: "Bed 1: chest pain" | Taken by Desk
  | ann:   urgent from you: "I meant bed 11" | Delivered (read by Desk)
  | ann: [fever] urgent to omar: "Bed 2: fever" | No answer: call (waiting for Omar) | banner: call
omar looks
  | omar: [potassium] STAT from lab: "Bed 3: potassium 6.8" | Taken by you | caution: Passed on by Desk. Check with lab
  | omar: [correction] STAT from lab: "Bed 5: sodium 138" | Taken by you
  | omar: [fever] urgent from ann: "Bed 2: fever" | Waiting for you | 1 unread
  | omar: [anaemia] urgent from lab: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread
  | omar: [pain] STAT from ann: "Bed 1: chest pain" | Taken by Desk | 2 unread
  | omar:   urgent from ann: "I meant bed 11"
  | omar: STAT from lab: a notice without the text | Corrected | caution: Check with the sender | 1 unread
