# A doctor sleeps through the first ring of a STAT, and then takes it. Nobody else is disturbed.
staff maya omar priya
role %cardio held by omar then priya
telephones for omar, priya

02:10:00 maya pages %cardio stat "Bed 4: chest pain" as pain
  | omar's phone rings: "STAT message"
maya looks
  | maya: [pain] STAT to %cardio: "Bed 4: chest pain" | Waiting for Omar
  | omar's phone rings: "STAT message"
  | the telephone of omar rings
02:10:45 omar looks
  | omar: [pain] STAT from maya for %cardio: "Bed 4: chest pain" | Waiting for you | 1 unread | banner: answer
omar takes pain
02:13 maya, priya look
  | maya: [pain] STAT to %cardio: "Bed 4: chest pain" | Taken by Omar
  | priya: nothing is waiting
