# Priya's page waits so long for a signal that it leaves under a new ID. Her follow-up was written under the old one, and must
# still stand on the page when she hands that over.
staff priya ana omar

04:00 priya loses the signal
priya pages ana urgent "Bed 4 is short of breath" as breath
  | priya's app warns: not sent yet
priya writes on breath "I meant bed 14" as bed
  | priya's app warns: not sent yet
04:15 priya has a signal again
priya opens breath
  | ana's phone rings: "Urgent message"
  | priya: [breath] urgent to ana: "Bed 4 is short of breath" | Waiting for Ana (Not seen yet)
  | priya:   [bed] urgent from you: "I meant bed 14" | Sent
  | priya:   buttons: forward finish
priya hands breath over to omar "Going home"
  | ana's phone rings: "Urgent message"
  | omar's phone rings: "Pages handed over to you"
omar opens breath
  | omar: [breath] urgent from priya for @ana: "Bed 4 is short of breath" | Waiting for Ana
  | omar:   [bed] urgent from priya: "I meant bed 14"
  | omar:   from priya, forwarding to omar: "Going home"
  | omar:   buttons: take cant forward finish
omar looks
  | omar: [breath] urgent from priya for @ana: "Bed 4 is short of breath" | Waiting for Ana
  | omar:   [bed] urgent from priya: "I meant bed 14"
