# A doctor cannot take a STAT, so the role's next step gets it without waiting for the deadline.
staff maya omar priya
role %cardio held by omar then priya

04:00:00 maya pages %cardio stat "Bed 2: chest pain" as pain
  | omar's phone rings: "STAT message"
04:00:10 omar declines pain
  | maya's phone rings: "STAT not acknowledged"
  | priya's phone rings: "STAT message"
04:00:20 priya takes pain
maya looks
  | maya: [pain] STAT to %cardio: "Bed 2: chest pain" | Taken by Priya
