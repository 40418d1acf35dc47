# Sam has read the STAT and runs, although Ben has taken it. The correction rings both, and lets Kim sleep.
staff ana ben sam kim
team #arrest of ben, sam, kim

10:00 ana pages #arrest stat "Bed 4: arrest" as call
  | ben's phone rings: "STAT message"
  | kim's phone rings: "STAT message"
  | sam's phone rings: "STAT message"
sam opens call
  | sam: [call] STAT from ana for #arrest: "Bed 4: arrest" | Waiting for #arrest | banner: answer
  | sam:   buttons: take cant forward finish
ben takes call
10:01 ana corrects call to "Bed 14: arrest"
  | ben's phone rings: "STAT message"
  | sam's phone rings: "Urgent message"
sam looks
  | sam: [call] STAT from ana for #arrest: "Bed 14: arrest" | was "Bed 4: arrest" | Taken by Ben | 1 unread
