# Ana's typed "Thanks" has asked Ben again. Marta's recall still takes him off the page, and the next question is hers.
staff ana ben marta

19:25 ana pages marta routinely "Bed 6: laxative?" as laxative
  | marta's phone rings: "New message"
marta forwards laxative to ben as wrong
  | ben's phone rings: "New message"
ben finishes laxative
ana writes on laxative "Thanks"
  | ben's phone rings: "New message"
marta withdraws wrong
19:28 ana writes on laxative "Which dose?"
  | marta's phone rings: "New message"
ana, marta, ben look
  | ana: [laxative] to marta: "Bed 6: laxative?" | Waiting for Marta (Not seen yet)
  | ana:   from you: "Which dose?" | Sent
  | marta: [laxative] from ana: "Bed 6: laxative?" | Waiting for you | 2 unread
  | marta:   from ana: "Which dose?"
  | ben: [laxative] from ana for @marta | Withdrawn | caution: Withdrawn by Marta, who passed it on | 2 unread
  | ben:   from ana: "Thanks"
