# A page that every member has hidden is on nobody's list, so the last Hide is a Can't.
staff ana pia raj
team #pharmacy of pia, raj

10:00 ana pages #pharmacy routinely "Bed 2 needs vancomycin" as dose
  | pia's phone rings: "New message"
  | raj's phone rings: "New message"
10:01 pia hides dose
ana looks
  | ana: [dose] to #pharmacy: "Bed 2 needs vancomycin" | Waiting for #pharmacy
10:02 raj hides dose
  | ana's phone rings: "A page has come back to you"
ana, pia, raj look
  | ana: [dose] to #pharmacy: "Bed 2 needs vancomycin" | Raj can't take it: ask somebody else
  | pia: nothing is waiting
  | raj: nothing is waiting
