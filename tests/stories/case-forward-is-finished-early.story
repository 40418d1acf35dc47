# A doctor loses the signal while he forwards a page. Its reader finishes it before the forward's note arrives.
staff ana omar ben

10:00 ana pages omar urgent "Bed 5: fever" as fever
  | omar's phone rings: "Urgent message"
omar will lose the signal after the next message to ben
omar forwards fever to ben "Yours"
  | ana's phone rings: "New message"
  | ben's phone rings: "Urgent message"
ben finishes fever
10:02 omar has a signal again
omar, ben, ana look
  | omar: nothing is waiting
  | ben: nothing is waiting
  | ana: [fever] urgent to omar: "Bed 5: fever" | Done | 1 unread
  | ana:   from omar, forwarding to ben: "Yours"
