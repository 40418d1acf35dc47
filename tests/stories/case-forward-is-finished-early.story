# A doctor loses the signal while he forwards a page. Its reader finishes it before the forward's note arrives.
known fault: The page should stay done. The late note opens it again, and Ana waits for Ben.
staff ana omar ben

10:00 ana pages omar urgent "Bed 5: fever" as fever
  | omar's phone rings: "Urgent message"
omar will lose the signal after the next message to ben
omar forwards fever to ben "Yours"
  | ben's phone rings: "Urgent message"
ben finishes fever
10:02 omar has a signal again
omar, ben, ana look
  | ana's phone rings: "New message"
  | ben's phone rings: "Urgent message"
  | omar: [fever] urgent from ana: "Bed 5: fever" | Waiting for Ben (still yours)
  | ben: [fever] urgent from ana for @omar: "Bed 5: fever" | Waiting for you (still with Omar) | 1 unread
  | ben:   urgent from omar, forwarding to ben: "Yours"
  | ana: [fever] urgent to omar: "Bed 5: fever" | Waiting for Ben (still with Omar) | 1 unread
  | ana:   from omar, forwarding to ben: "Yours"
