# A group's urgent page has a status too. The sender sees who has taken it, and an Urgent text has its deadline.
staff ana joy
ana starts the group Ward7 with joy
  | joy's phone rings: "New message"

13:00 ana pages Ward7 urgent "Bed 2 is on the floor" as lift
  | joy's phone rings: "Urgent message"
joy takes lift
13:01 ana writes on lift urgent "He is bleeding"
  | joy's phone rings: "Urgent message"
joy looks
  | joy: [lift] urgent from ana for Ward7: "Bed 2 is on the floor" | Taken by you | 1 unread
  | joy:   urgent from ana: "He is bleeding"
  | joy: chat Ward7, last from wardpost: "Ana started the group with you." | 1 unread
  | ana's phone rings: "Urgent message not answered"
13:12 ana looks
  | ana: [lift] urgent to Ward7: "Bed 2 is on the floor" | Taken by Joy (Not seen by Joy: call) | banner: call
  | ana:   urgent from you: "He is bleeding" | Delivered
