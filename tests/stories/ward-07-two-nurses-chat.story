# Two nurses chat. The writer sees when her message has arrived, and when it has been read.
staff ana joy

12:00 ana texts joy "Off to lunch. Keep an eye on bed 14?"
  | joy's phone rings: "New message"
joy looks
  | joy: chat @ana, last from ana: "Off to lunch. Keep an eye on bed 14?" | 1 unread
ana reads joy
  | ana: from you: "Off to lunch. Keep an eye on bed 14?" | Delivered
12:01 joy reads ana
  | joy: from ana: "Off to lunch. Keep an eye on bed 14?"
joy texts ana "Will do"
  | ana's phone rings: "New message"
ana reads joy
  | ana: from you: "Off to lunch. Keep an eye on bed 14?" | Read
  | ana: from joy: "Will do"
