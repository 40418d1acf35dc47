# Ben forwards a chat message to a doctor who does not look. It is a page of his own, so he is told to call.
# The quoted time is that of the simulated cluster, whose clock is not the story's.
staff ana ben marta

10:00 ana texts ben "Bed 7 looks yellow to me" as remark
  | ben's phone rings: "New message"
10:01 ben forwards remark to marta "Could you look?" as request
  | marta's phone rings: "Urgent message"
  | ben's phone rings: "Urgent message not answered"
  | marta's phone rings: "Urgent message", 3 times
10:12:15 ben, marta look
  | ben: [request] urgent to marta: "Could you look? Forwarded from Ana, 2023-11-14 22:13: Bed 7 looks yellow to me" | Not delivered: call | banner: call
  | marta: [request] urgent from ben: "Could you look? Forwarded from Ana, 2023-11-14 22:13: Bed 7 looks yellow to me" | Waiting for you | 1 unread
