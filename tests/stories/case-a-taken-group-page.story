# As in a team, a text on a group's taken page rings only its taker. Another member's opening does not count for her.
staff ana joy kim
ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"

13:00 ana pages Ward7 urgent "Bed 2 is on the floor" as lift
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
joy takes lift
13:01 ana writes on lift urgent "He is bleeding"
  | joy's phone rings: "Urgent message"
kim opens lift
  | kim: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Taken by Joy
  | kim:   from ana: "He is bleeding"
  | kim:   buttons: take forward
  | ana's phone rings: "Urgent message not answered"
13:12 ana looks
  | ana: [lift] urgent to Ward7: "Bed 2 is on the floor" | Taken by Joy (Not seen by Joy: call) | banner: call
  | ana:   urgent from you: "He is bleeding" | Sent
