# Marta forwards two pages, and recalls the wrong one after Ben has taken it. He gets the replies of the other only.
staff ana ben marta

19:25 ana pages marta urgent "Bed 6: chest pain" as pain
  | marta's phone rings: "Urgent message"
ana pages marta routinely "Bed 2: check the drain" as drain
  | marta's phone rings: "Urgent message"
marta forwards pain to ben as wrong
  | ben's phone rings: "Urgent message"
marta forwards drain to ben
  | ben's phone rings: "Urgent message"
ben takes pain
ben takes drain
marta withdraws wrong
  | ben's phone rings: "Urgent message"
19:28 ana writes on pain "He is HIV positive"
  | marta's phone rings: "Urgent message"
ana writes on drain "Thanks"
  | ben's phone rings: "Urgent message"
marta, ben look
  | marta: [pain] urgent from ana: "Bed 6: chest pain" | Waiting for you | 1 unread
  | marta:   urgent from ana: "He is HIV positive"
  | ben: [drain] from ana for @marta: "Bed 2: check the drain" | Taken by you | 1 unread
  | ben:   from ana: "Thanks"
  | ben: [pain] urgent from ana for @marta | Withdrawn | caution: Withdrawn by Marta, who passed it on | 1 unread
  | ben:   [wrong] from marta, forwarding to ben | Withdrawn
ana opens the details of pain
  | ana: Marta | Read
  | ana: Who has this page: Marta.
