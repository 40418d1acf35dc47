# Ana glances at two orders at home. Both stay with the doctor, until Ana replies to one and Nina gets the other.
staff ana nina marta

06:50 ana pages marta routinely "Bed 14: glucose 19.8" as sugar
  | marta's phone rings: "New message"
ana pages marta routinely "Bed 2: may she eat?" as food
  | marta's phone rings: "New message"
07:00 ana goes off duty
07:10 marta finishes sugar with "Insulin 4 units"
  | ana's phone rings: "New message"
marta finishes food with "Yes"
  | ana's phone rings: "New message"
07:15 ana opens what is unread
marta looks
  | marta: [sugar] from ana: "Bed 14: glucose 19.8" | Ana has gone: choose somebody (Not seen yet)
  | marta: [food] from ana: "Bed 2: may she eat?" | Ana has gone: choose somebody (Not seen yet)
ana writes on food "Thanks"
  | marta's phone rings: "New message"
marta chooses nina for sugar
  | nina's phone rings: "New message"
nina takes sugar
marta looks
  | marta: [food] from ana: "Bed 2: may she eat?" | Waiting for you | 1 unread
  | marta:   from ana: "Thanks"
