# An urgent announcement rings once, even in a muted group, and waits for nobody. A routine Ask is a page.
staff ana joy kim
ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"

13:00 joy mutes Ward7 until 19:00
ana announces to Ward7 "The lifts are out of order"
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
13:15 ana, joy, kim look
  | ana: nothing is waiting
  | joy: chat Ward7, last from ana: "The lifts are out of order" | 2 unread | muted
  | kim: chat Ward7, last from ana: "The lifts are out of order" | 2 unread
ana pages Ward7 routinely "Who can swap on Friday?" as swap
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"
kim finishes swap with "I can"
  | ana's phone rings: "New message"
ana looks
  | ana: [swap] to Ward7: "Who can swap on Friday?" | Done | 1 unread
  | ana:   from kim: "I can"
