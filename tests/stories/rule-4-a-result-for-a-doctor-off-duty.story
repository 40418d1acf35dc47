# An urgent result for a doctor who is off duty goes to the fallback, unless she opens it in time.
staff marta desk
system lab
fallback is desk
marta goes off duty

18:00 lab reports to marta urgent "Bed 9: troponin 412" as unread
  | marta's phone rings: "Urgent message"
lab reports to marta urgent "Bed 2: lactate 3.1" as read
  | marta's phone rings: "Urgent message"
marta looks
  | marta: [unread] urgent from lab: "Bed 9: troponin 412" | Waiting for you | 1 unread
  | marta: [read] urgent from lab: "Bed 2: lactate 3.1" | Waiting for you | 1 unread
marta opens read
  | marta: [read] urgent from lab: "Bed 2: lactate 3.1" | Done
  | marta:   buttons: take forward
  | desk's phone rings: "Urgent message"
18:11 desk looks
  | desk: [unread] urgent from lab for @marta: "Bed 9: troponin 412" | Waiting for you | 1 unread
