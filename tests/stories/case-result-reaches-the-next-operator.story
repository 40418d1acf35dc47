# Two results go to the switchboard. Sam opens one and signs out. The next operator gets the other one as work.
policy history_hours is 72
policy shift_hours is 13
staff ana
staff sam tess without phones
system lab
tess signs in on a shared phone
sam signs in on a shared phone
team #switch of sam, tess
last resort is #switch
tess signs out

10:00 lab reports to ana urgent "Bed 23: Hb 60" as hb
  | ana's phone rings: "Urgent message"
lab reports to ana urgent "Bed 24: K 6.1" as k
  | ana's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message", 2 times
10:11 sam opens k
  | sam: [k] urgent from lab for @ana: "Bed 24: K 6.1" | Done
  | sam:   buttons: take forward
sam signs out
  | sam: is warned: [hb] urgent from lab for @ana: "Bed 23: Hb 60" | Waiting for you | 1 unread
10:12 tess signs in on a shared phone
tess looks
  | tess: [hb] urgent from lab for @ana: "Bed 23: Hb 60" | Waiting for you | 1 unread
