# Nobody answers a STAT. It goes to the role's next step after two minutes, and to the last resort after four.
staff maya omar priya sam
role %cardio held by omar then priya
last resort is sam
telephones for omar, priya, sam

03:00:00 maya pages %cardio stat "Bed 7: pulse 38" as pulse
  | omar's phone rings: "STAT message"
  | omar's phone rings: "STAT message", 3 times
  | the telephone of omar rings, 2 times
03:01:50 time passes
  | maya's phone rings: "STAT not acknowledged"
  | omar's phone rings: "STAT message", 2 times
  | priya's phone rings: "STAT message", 2 times
  | the telephone of priya rings
03:02:45 maya looks
  | maya: [pulse] STAT to %cardio: "Bed 7: pulse 38" | No answer: call | banner: call
  | omar's phone rings: "STAT message", 3 times
  | priya's phone rings: "STAT message", 3 times
  | sam's phone rings: "STAT message"
  | the telephone of priya rings
  | the telephone of sam rings
03:04:15 sam takes pulse
03:06 maya, omar, priya look
  | maya: [pulse] STAT to %cardio: "Bed 7: pulse 38" | Taken by Sam
  | omar: [pulse] STAT from maya for %cardio: "Bed 7: pulse 38" | Taken by Sam | 1 unread
  | priya: [pulse] STAT from maya as cover for %cardio: "Bed 7: pulse 38" | Taken by Sam | 1 unread
