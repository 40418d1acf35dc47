# A result for an unknown pager goes to the switchboard, which forwards it. Its correction then reaches both readers.
staff sam alice
system lab
fallback is sam

14:00:00 lab reports to 4712 stat "Bed 9: potassium 6.8" with key k9 as first
  | sam's phone rings: "STAT message"
sam looks
  | sam: [first] STAT from lab: "Bed 9: potassium 6.8 [Meant for 4712, who could not be paged]" | Waiting for you | 1 unread | banner: answer
sam forwards first to alice
  | alice's phone rings: "STAT message"
  | alice's phone rings: "Urgent message"
alice takes first
14:20 lab reports to 4712 urgent "Bed 9: potassium 4.1, the first sample was haemolysed" with key k9 as second
  | alice's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message"
alice, sam look
  | alice: [first] STAT from lab for @sam: "Bed 9: potassium 6.8 [Meant for 4712, who could not be paged]" | Corrected | caution: Passed on by Sam, who says that it is from lab | banner: changed
  | alice: [second] urgent from lab for @sam: "Bed 9: potassium 4.1, the first sample was haemolysed [Meant for 4712, who could not be paged]" | Waiting for you | 1 unread
  | sam: [first] STAT from lab: "Bed 9: potassium 6.8 [Meant for 4712, who could not be paged]" | Corrected | banner: changed
  | sam: [second] urgent from lab: "Bed 9: potassium 4.1, the first sample was haemolysed [Meant for 4712, who could not be paged]" | Waiting for you | 1 unread
