# A group's urgent page rings every member once, and again only those who are on duty.
staff ana joy kim
ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"
kim goes off duty

13:00 ana pages Ward7 urgent "Bed 2 is on the floor" as fall
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
  | joy's phone rings: "Urgent message", 2 times
13:07 joy takes fall
13:15 ana, kim look
  | ana: [fall] urgent to Ward7: "Bed 2 is on the floor" | Taken by Joy
  | kim: [fall] urgent from ana for Ward7: "Bed 2 is on the floor" | Taken by Joy | 1 unread
  | kim: chat Ward7, last from wardpost: "Ana started the group with you and Joy." | 1 unread
