# Ben has finished one forward and declined another. Once Marta has recalled them, further questions go only to her.
staff ana ben marta

19:25 ana pages marta routinely "Bed 6: laxative?" as laxative
  | marta's phone rings: "New message"
ana pages marta routinely "Bed 2: check the drain" as drain
marta forwards laxative to ben as first
  | ben's phone rings: "New message"
marta forwards drain to ben as second
ben finishes laxative
ben declines drain
  | ana's phone rings: "New message"
  | marta's phone rings: "New message"
marta withdraws first
marta withdraws second
19:28 ana writes on laxative "Which dose?"
  | marta's phone rings: "New message"
ana writes on drain "It is leaking"
ana, marta, ben look
  | ana: [laxative] to marta: "Bed 6: laxative?" | Waiting for Marta (Not seen yet)
  | ana:   from you: "Which dose?" | Sent
  | ana: [drain] to marta: "Bed 2: check the drain" | Waiting for Marta (Not seen yet)
  | ana:   from you: "It is leaking" | Sent
  | marta: [laxative] from ana: "Bed 6: laxative?" | Waiting for you | 1 unread
  | marta:   from ana: "Which dose?"
  | marta: [drain] from ana: "Bed 2: check the drain" | Waiting for you | 1 unread
  | marta:   from ana: "It is leaking"
  | ben: [laxative] from ana for @marta | Withdrawn | caution: Withdrawn by Marta, who passed it on | 1 unread
  | ben:   [first] from marta, forwarding to ben | Withdrawn
  | ben: [drain] from ana for @marta | Withdrawn | caution: Withdrawn by Marta, who passed it on | 1 unread
