# A STAT is taken. Nobody but the role's holder is disturbed.
staff maya omar priya sam
role %cardio held by omar then priya
last resort is sam

02:10:00 maya pages %cardio stat "Bed 4: chest pain" as pain
  | omar's phone rings: "STAT message"
maya looks
  | maya: [pain] STAT to %cardio: "Bed 4: chest pain" | Waiting for Omar
  | omar's phone rings: "STAT message"
02:11:00 omar looks
  | omar: [pain] STAT from maya for %cardio: "Bed 4: chest pain" | Waiting for you | 1 unread | banner: answer
  | omar's phone rings: "STAT message"
omar takes pain
maya looks
  | maya: [pain] STAT to %cardio: "Bed 4: chest pain" | Taken by Omar
02:15 priya, sam look
  | priya: nothing is waiting
  | sam: nothing is waiting
omar writes on pain "Coming"
  | maya's phone rings: "New message"
maya opens pain
  | maya: [pain] STAT to %cardio: "Bed 4: chest pain" | Taken by Omar
  | maya:   from omar: "Coming"
  | maya:   buttons: forward finish
omar finishes pain
02:30 maya, omar look
  | maya: nothing is waiting
  | omar: nothing is waiting
