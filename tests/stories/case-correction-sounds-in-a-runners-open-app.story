# Sam runs with the app open, although Ben has taken the STAT. The correction makes a sound.
staff ana ben sam
team #arrest of ben, sam

10:00 ana pages #arrest stat "Bed 4: arrest" as call
  | ben's phone rings: "STAT message"
  | sam's phone rings: "STAT message"
sam opens call
  | sam: [call] STAT from ana for #arrest: "Bed 4: arrest" | Waiting for #arrest | banner: answer
  | sam:   buttons: take cant forward finish
ben takes call
sam keeps the app open
10:01 ana corrects call to "Bed 14: arrest"
  | ben's phone rings: "STAT message"
  | sam's open app announces a message: urgent
