# A corrected STAT goes on escalating: it stays overdue, and reaches the desk at 03:04.
staff ana omar priya desk
last resort is desk
cover of omar is priya

03:00:00 ana pages omar stat "Bed 4: chest pain" as page
  | omar's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | omar's phone rings: "STAT message", 7 times
  | priya's phone rings: "STAT message", 4 times
03:03:40 ana corrects page to "Bed 14: chest pain"
  | desk's phone rings: "STAT message"
  | omar's phone rings: "STAT message"
  | priya's phone rings: "STAT message"
03:04:15 ana, priya, desk look
  | ana: [page] STAT to omar: "Bed 14: chest pain" | was "Bed 4: chest pain" | No answer: call (waiting for Desk) | banner: call
  | priya: [page] STAT from ana as cover for @omar: "Bed 14: chest pain" | was "Bed 4: chest pain" | Waiting for you | 2 unread | banner: answer
  | desk: [page] STAT from ana as cover for @omar: "Bed 14: chest pain" | was "Bed 4: chest pain" | Waiting for you | 2 unread | banner: answer
priya takes page
03:08 ana looks
  | ana: [page] STAT to omar: "Bed 14: chest pain" | was "Bed 4: chest pain" | Taken by Priya
