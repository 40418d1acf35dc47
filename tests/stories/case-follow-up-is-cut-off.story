# A nurse corrects the bed of her STAT, and loses the signal in mid-send. The STAT then goes to the cover.
staff ann omar dee
cover of omar is dee

02:00:00 ann pages omar stat "Bleeding in bed 4" as bleeding
  | omar's phone rings: "STAT message"
ann will lose the signal after the next act
ann writes on bleeding "I meant 14"
  | ann's app warns: not sent yet
  | omar's phone rings: "STAT message"
  | dee's phone rings: "STAT message"
  | omar's phone rings: "STAT message", 4 times
02:02:15 dee, ann look
  | dee: [bleeding] STAT from ann as cover for @omar: "Bleeding in bed 4" | Waiting for you | 2 unread | banner: answer
  | dee:   urgent from ann: "I meant 14"
  | ann: [bleeding] STAT to omar: "Bleeding in bed 4" | Waiting for Omar (Not seen yet)
  | ann:   urgent from you: "I meant 14" | Sending
  | ann's app warns: not sent yet
ann has a signal again
  | ann's phone rings: "STAT not acknowledged"
ann, dee look
  | ann: [bleeding] STAT to omar: "Bleeding in bed 4" | No answer: call (waiting for Dee) | banner: call
  | ann:   urgent from you: "I meant 14" | Sent
  | dee: [bleeding] STAT from ann as cover for @omar: "Bleeding in bed 4" | Waiting for you | 2 unread | banner: answer
  | dee:   urgent from ann: "I meant 14"
