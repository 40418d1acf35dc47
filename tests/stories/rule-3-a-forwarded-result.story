# A doctor forwards a result, and so waits for its answer like a nurse. Nobody is relieved until his colleague has it.
staff omar dee
system lab

10:00 lab reports to omar urgent "Bed 5: potassium 6.1" as result
  | omar's phone rings: "Urgent message"
omar forwards result to dee "Your patient"
  | dee's phone rings: "Urgent message"
omar looks
  | omar: [result] urgent from lab: "Bed 5: potassium 6.1" | Waiting for Dee (still yours)
10:01 dee finishes result with "Insulin given"
  | omar's phone rings: "Urgent message"
omar opens result
  | omar: [result] urgent from lab: "Bed 5: potassium 6.1" | Done
  | omar:   from you, forwarding to dee: "Your patient" | Read
  | omar:   urgent from dee: "Insulin given"
  | omar:   buttons: forward finish thank
omar thanks for result
omar, dee look
  | omar: nothing is waiting
  | dee: nothing is waiting
