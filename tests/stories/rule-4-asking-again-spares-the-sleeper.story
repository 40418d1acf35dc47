# Marta sleeps through the page, and Tom finishes it. Ana's next text goes to him until the role has a new holder.
staff ana marta tom ben
role %medicine held by marta then tom

06:40 ana pages %medicine urgent "Bed 3: BP 85" as pressure
  | marta's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
  | marta's phone rings: "Urgent message", 3 times
  | tom's phone rings: "Urgent message"
06:51 tom finishes pressure with "Give a bolus"
  | ana's phone rings: "Urgent message"
ana writes on pressure "How much?"
  | tom's phone rings: "Urgent message"
06:52 tom finishes pressure with "500 ml"
  | ana's phone rings: "Urgent message"
ana thanks for pressure
07:00 operator gives %medicine to ben
  | ben's phone rings: "Your role has changed"
  | marta's phone rings: "Urgent message"
07:05 ana writes on pressure urgent "BP 75 again"
  | ben's phone rings: "Urgent message"
07:06 ana, ben, tom triage
  | ana: waiting: [pressure] | Waiting for Ben (Not seen yet)
  | ben: needs me: [pressure] | Waiting for you | 6 unread
