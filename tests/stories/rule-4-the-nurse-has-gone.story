# The order comes after the nurse has gone. It returns to the doctor, who passes the nurse's part on.
staff ana nina marta
role %medicine held by marta

06:50 ana pages %medicine "Bed 14: glucose 19.8" as sugar
  | marta's phone rings: "New message"
07:00 ana goes off duty
07:10 marta finishes sugar with "Insulin 4 units"
  | ana's phone rings: "New message"
marta looks
  | marta: [sugar] from ana for %medicine: "Bed 14: glucose 19.8" | Ana has gone: choose somebody (Not seen yet)
marta chooses nina for sugar
  | nina's phone rings: "New message"
nina takes sugar
marta, nina look
  | marta: nothing is waiting
  | nina: [sugar] from ana for %medicine: "Bed 14: glucose 19.8" | Done
