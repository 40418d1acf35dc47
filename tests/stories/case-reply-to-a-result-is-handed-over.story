# Tom notes what he has given on a laboratory's STAT, and hands it over to his cover. The laboratory cannot read the note, but
# the hand-over encloses it, so Omar has it although Tom's phone sends nothing afterwards.
staff tom omar
system lab
cover of tom is omar

04:00 lab reports to tom stat "Bed 4: potassium 6.9" as potassium
  | tom's phone rings: "STAT message"
tom writes on potassium "Insulin given at 04:00" as insulin
tom takes potassium
tom will lose the signal after the next act
tom hands potassium over to omar "Repeat it at six"
  | omar's phone rings: "Pages handed over to you"
  | tom's app warns: not sent yet
omar opens potassium
  | omar: [potassium] STAT from lab for @tom: "Bed 4: potassium 6.9" | Waiting for you (still with Tom) | caution: Passed on by Tom, who says that it is from lab
  | omar:   [insulin] urgent from tom: "Insulin given at 04:00"
  | omar:   from tom, forwarding to omar: "Repeat it at six"
  | omar:   buttons: take cant forward finish
