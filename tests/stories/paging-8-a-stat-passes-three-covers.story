# A STAT goes to the cover that Alice chose, then to the one that an operator named, to his cover, and to the last resort.
staff maya alice lena ben noor sam
cover of alice is ben
cover of ben is noor
last resort is sam
alice goes off duty covered by lena

01:00:00 maya pages alice stat "Bed 8: not breathing well" as breath
  | alice's phone rings: "STAT message"
  | alice's phone rings: "STAT message", 4 times
  | lena's phone rings: "STAT message"
  | maya's phone rings: "STAT not acknowledged"
01:02:15 lena, ben look
  | lena: [breath] STAT from maya as cover for @alice: "Bed 8: not breathing well" | Waiting for you | 1 unread | banner: answer
  | ben: nothing is waiting
  | alice's phone rings: "STAT message", 4 times
  | ben's phone rings: "STAT message"
  | lena's phone rings: "STAT message", 4 times
01:04:15 ben, noor look
  | ben: [breath] STAT from maya as cover for @alice: "Bed 8: not breathing well" | Waiting for you | 1 unread | banner: answer
  | noor: nothing is waiting
  | alice's phone rings: "STAT message"
  | ben's phone rings: "STAT message", 4 times
  | lena's phone rings: "STAT message", 4 times
  | noor's phone rings: "STAT message"
01:06:15 noor, sam look
  | noor: [breath] STAT from maya as cover for @alice: "Bed 8: not breathing well" | Waiting for you | 1 unread | banner: answer
  | sam: nothing is waiting
  | ben's phone rings: "STAT message", 4 times
  | lena's phone rings: "STAT message"
  | noor's phone rings: "STAT message", 4 times
  | sam's phone rings: "STAT message"
01:08:15 sam takes breath
maya looks
  | maya: [breath] STAT to alice: "Bed 8: not breathing well" | Taken by Sam
