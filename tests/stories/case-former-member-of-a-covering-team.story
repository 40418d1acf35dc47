# Cal and Eva leave the covering team. Eva has written on the page and reads on, and Cal gets no later text.
staff ana omar ben cal eva
team #icu of ben, cal, eva
cover of omar is #icu

03:00 ana pages omar stat "Bed 4: chest pain" as pain
  | omar's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | ben's phone rings: "STAT message"
  | cal's phone rings: "STAT message"
  | eva's phone rings: "STAT message"
  | omar's phone rings: "STAT message", 4 times
03:02:15 ben takes pain
03:03 eva writes on pain quietly "The ECG machine is in bay 2"
03:05 operator removes cal from #icu
operator removes eva from #icu
03:10 ben writes on pain "HIV positive, on treatment"
  | ana's phone rings: "Urgent message"
cal looks
  | cal: [pain] STAT from ana as cover for @omar: "Bed 4: chest pain" | Taken by Ben | 1 unread
cal opens pain
  | cal: [pain] STAT from ana as cover for @omar: "Bed 4: chest pain" | Taken by Ben
  | cal:   from eva: "The ECG machine is in bay 2"
  | cal:   buttons: take forward
eva opens pain
  | eva: [pain] STAT from ana as cover for @omar: "Bed 4: chest pain" | Taken by Ben
  | eva:   from you: "The ECG machine is in bay 2" | Sent (read by Ben)
  | eva:   from ben: "HIV positive, on treatment"
  | eva:   buttons: take forward
