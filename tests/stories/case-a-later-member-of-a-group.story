# Tom joins the group after a page was sent there. He gets neither it nor its texts, until somebody forwards it to him.
staff ana joy tom
ana starts the group Ward7 with joy
  | joy's phone rings: "New message"

13:00 ana pages Ward7 urgent "Bed 2 is on the floor" as fall
  | joy's phone rings: "Urgent message"
ana adds tom to the group Ward7
  | tom's phone rings: "New message"
13:01 ana writes on fall "He is bleeding"
  | joy's phone rings: "Urgent message"
joy declines fall
  | ana's phone rings: "An urgent page has come back to you"
ana, tom look
  | ana: [fall] urgent to Ward7: "Bed 2 is on the floor" | Joy can't take it: ask somebody else | 1 unread | banner: call
  | ana:   urgent from you: "He is bleeding" | Read
  | ana:   from joy: "I can't take this page."
  | tom: chat Ward7, last from wardpost: "Ana added you." | 1 unread
ana forwards fall to tom
  | tom's phone rings: "Urgent message"
tom opens fall
  | tom: [fall] urgent from ana for a group: "Bed 2 is on the floor" | Waiting for you
  | tom:   urgent from ana: "He is bleeding"
  | tom:   from joy: "I can't take this page."
  | tom:   from ana, forwarding to tom: "Forwarded to Tom."
  | tom:   buttons: take cant forward finish
tom takes fall
ana looks
  | ana: [fall] urgent to Ward7: "Bed 2 is on the floor" | Taken by Tom
  | ana:   urgent from you: "He is bleeding" | Read (read by Tom)
