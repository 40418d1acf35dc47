# Ben gets his first phone and the role while two STATs wait, so neither was encrypted for him. Ann's app is open, and
# resends hers, which keeps its deadline. Eva's phone is asleep, so hers goes on to the desk after 3 seconds.
staff ann eva omar desk
staff ben without phones
last resort is desk
role %medicine held by omar

10:00:00 ann pages %medicine stat "Bed 1: chest pain" as pain
  | omar's phone rings: "STAT message"
eva pages %medicine stat "Bed 2: seizure" as seizure
  | omar's phone rings: "STAT message"
ben enrols
ben keeps the app open
ann keeps the app open
operator gives %medicine to ben
  | ben's open app announces a message: stat, 3 times
  | ben's open app announces a message: urgent
  | eva's phone rings: "A colleague cannot read your message yet"
  | omar's phone rings: "STAT message"
  | desk's phone rings: "STAT message"
  | eva's phone rings: "STAT not acknowledged"
10:00:17 ben, desk look
  | ben: [pain] STAT from ann for %medicine: "Bed 1: chest pain" | Waiting for you | 1 unread | banner: answer
  | ben: STAT from eva: a notice without the text | Waiting for you | caution: Check with the sender | 1 unread | banner: answer
  | ben: chat @wardpost, last from wardpost: notice "role" about %medicine | 1 unread
  | desk: [seizure] STAT from eva as cover for %medicine: "Bed 2: seizure" | Waiting for you | 1 unread | banner: answer
