# Marta answers an urgent page without taking it. It goes on climbing, and Ana's row says why. Her "Thanks" has no deadline.
staff ana marta tom
cover of marta is tom

02:00 ana pages marta urgent "Bed 6: BP 85/50" as low
  | marta's phone rings: "Urgent message"
02:01 marta writes on low "Give 500 ml saline"
  | ana's phone rings: "Urgent message"
02:02 ana writes on low "Thanks"
  | marta's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
  | marta's phone rings: "Urgent message", 3 times
  | tom's phone rings: "Urgent message"
02:13 ana triages
  | ana: needs me: [low] | Answered by Marta, not taken: call (Not seen yet) | banner: call | red
