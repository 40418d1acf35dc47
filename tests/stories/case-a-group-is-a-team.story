# A group's page has a team's warnings. Ana is told to call when nobody takes her urgent page, and the desk can read her STAT.
staff ana joy kim desk
last resort is desk
ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"

13:00 ana pages Ward7 urgent "Bed 2 is on the floor" as fall
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
  | joy's phone rings: "Urgent message", 3 times
  | kim's phone rings: "Urgent message", 3 times
13:11 ana looks
  | ana: [fall] urgent to Ward7: "Bed 2 is on the floor" | No answer: call (waiting for the group) | banner: call
joy finishes fall
13:15 ana pages Ward7 stat "Bed 4 is not breathing" as arrest
  | joy's phone rings: "STAT message"
  | kim's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | desk's phone rings: "STAT message"
  | joy's phone rings: "STAT message", 4 times
  | kim's phone rings: "STAT message", 4 times
13:17:15 desk looks
  | desk: [arrest] STAT from ana as cover for a group: "Bed 4 is not breathing" | Waiting for you | 1 unread | banner: answer
desk finishes arrest with "Crash team is on its way"
  | ana's phone rings: "Urgent message"
ana looks
  | ana: [arrest] STAT to Ward7: "Bed 4 is not breathing" | Done | 1 unread
  | ana:   urgent from desk: "Crash team is on its way"
