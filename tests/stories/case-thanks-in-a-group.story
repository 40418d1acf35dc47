# Thanks on a group's page rings nobody, and keeps the page on no list.
staff ana joy kim

13:00 ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"
joy reads Ward7
  | joy: from wardpost: "Ana started the group with you and Kim."
kim reads Ward7
  | kim: from wardpost: "Ana started the group with you and Joy."
13:02 ana pages Ward7 urgent "Bed 2 is on the floor" as lift
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
kim opens lift
  | kim: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Waiting for the group
  | kim:   buttons: take cant forward finish hide
joy finishes lift with "She is back in bed"
  | ana's phone rings: "Urgent message"
kim opens lift
  | kim: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Done
  | kim:   from joy: "She is back in bed"
  | kim:   buttons: forward
13:05 ana thanks for lift
ana, joy, kim look
  | ana: nothing is waiting
  | joy: nothing is waiting
  | kim: nothing is waiting
