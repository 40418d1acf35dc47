# A forward to a role goes to its holder by name. When her shift ends, the taken page comes back at once, and the other at its deadline.
staff ana sam marta tom
role %medicine held by marta

19:55 ana pages sam routinely "Bed 1: review the fluids" as fluids
  | sam's phone rings: "New message"
ana pages sam routinely "Bed 2: sleeping tablet?" as tablet
sam forwards fluids to marta
  | marta's phone rings: "New message"
sam forwards tablet to marta
marta takes tablet
20:00 marta hands the role %medicine to tom
  | tom's phone rings: "Your role has changed"
marta goes off duty
  | ana's phone rings: "A page has come back to you"
20:14 time passes
  | ana's phone rings: "A page has come back to you"
  | sam's phone rings: "A page has come back to you"
20:26 ana, sam look
  | ana: [fluids] to sam: "Bed 1: review the fluids" | Marta has not taken over
  | ana: [tablet] to sam: "Bed 2: sleeping tablet?" | Marta has gone: choose somebody
  | sam: [fluids] from ana: "Bed 1: review the fluids" | Marta has not taken over
