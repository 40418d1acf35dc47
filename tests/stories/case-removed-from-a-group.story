# Two nurses are removed from a group while its urgent page is open. It leaves Kim's list, and she reads no further. Joy
# has taken it, and so keeps it until she is done.
staff ana joy kim
ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"

13:00 ana pages Ward7 urgent "Bed 2 is on the floor" as lift
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
ana removes kim from the group Ward7
kim opens lift
  | kim: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Waiting for the group
kim looks
  | kim: nothing is waiting
joy takes lift
ana removes joy from the group Ward7
13:01 ana writes on lift "He is bleeding"
  | joy's phone rings: "Urgent message"
joy opens lift
  | joy: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Taken by you
  | joy:   urgent from ana: "He is bleeding"
  | joy:   buttons: forward finish
joy finishes lift with "He is back in bed"
  | ana's phone rings: "Urgent message"
kim opens lift
  | kim: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Waiting for the group
ana looks
  | ana: [lift] urgent to Ward7: "Bed 2 is on the floor" | Done | 1 unread
  | ana:   urgent from you: "He is bleeding" | Read
  | ana:   urgent from joy: "He is back in bed"
