# The ward has a group chat. Joy mutes it, which silences its chat but not an urgent page.
staff ana joy kim

13:00 ana starts the group Ward7 with joy, kim
  | joy's phone rings: "New message"
  | kim's phone rings: "New message"
joy reads Ward7
  | joy: from wardpost: "Ana started the group with you and Kim."
joy mutes Ward7 until 19:00
13:02 ana texts Ward7 "Has anybody seen the bladder scanner?" as scanner
  | kim's phone rings: "New message"
13:04 kim texts Ward7 "In bay C" quoting scanner
  | ana's phone rings: "New message"
joy looks
  | joy: chat Ward7, last from kim, quoting "Has anybody seen the bladder scanner?": "In bay C" | 2 unread | muted
13:06 ana pages Ward7 urgent "Bed 2 is on the floor. Two to lift, please" as lift
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
