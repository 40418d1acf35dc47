# A doctor loses the signal while he forwards a page. Its reader takes it before the cluster has heard of the forward.
known fault: Ana should read "Taken by Ben" as soon as he has taken it, even while Omar has no signal.
policy urgent_climbs is off
staff ana omar ben

10:00 ana pages omar urgent "Bed 5: fever" as fever
  | omar's phone rings: "Urgent message"
omar will lose the signal after the next message to ben
omar forwards fever to ben "Yours"
  | ben's phone rings: "Urgent message"
ben takes fever
ana, ben look
  | ana: [fever] urgent to omar: "Bed 5: fever" | Waiting for Omar
  | ben: [fever] urgent from ana for @omar: "Bed 5: fever" | Taken by you
10:11 ana looks
  | ana: [fever] urgent to omar: "Bed 5: fever" | Waiting for Omar
