# A doctor loses the signal while he forwards a result. The laboratory corrects it before his signal returns.
known fault: Ben has taken the wrong value, so he should get the correction, and at once.
staff omar ben
system lab

10:00 lab reports to omar urgent "Bed 5: sodium 118" with key k5 as first
  | omar's phone rings: "Urgent message"
omar will lose the signal after the next message to ben
omar forwards first to ben "Yours"
  | ben's phone rings: "Urgent message"
ben takes first
10:01 lab reports to omar urgent "Bed 5: sodium 138" with key k5 as second
10:02 omar has a signal again
  | omar's phone rings: "Urgent message"
omar, ben look
  | ben's phone rings: "Urgent message"
  | omar: [second] urgent from lab: "Bed 5: sodium 138" | Waiting for you | 1 unread
  | ben: [first] urgent from lab for @omar: "Bed 5: sodium 118" | Corrected | caution: Withdrawn by Omar, who passed it on | 1 unread | banner: changed
