# The sender has handed one of two urgent pages over, and signed out. The switchboard hears only of the other one.
policy history_hours is 72
policy shift_hours is 13
staff joy marta omar sam
staff ana without phones
ana signs in on a shared phone
last resort is sam

18:50 ana pages marta urgent "Bed 7: BP 85" as bed7
  | marta's phone rings: "Urgent message"
ana pages omar urgent "Bed 8: BP 80" as bed8
  | omar's phone rings: "Urgent message"
ana hands bed7 over to joy
  | joy's phone rings: "Pages handed over to you"
joy takes bed7
ana signs out
  | ana: is warned: [bed8] urgent to omar: "Bed 8: BP 80" | Waiting for Omar
  | joy's phone rings: "Urgent message not answered"
  | marta's phone rings: "Urgent message", 3 times
  | omar's phone rings: "Urgent message", 3 times
  | sam's phone rings: "Urgent message"
19:02 joy, sam look
  | joy: [bed7] urgent from ana for @marta: "Bed 7: BP 85" | No answer: call (waiting for Marta) | banner: call
  | sam: urgent from wardpost: "Automatic notice: an urgent page from ana to omar, sent at 22:13 UTC, has not been taken. Its sender has signed out or has no usable device, and so cannot be warned. Call omar." | Waiting for you | 1 unread
