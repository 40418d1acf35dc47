# A result goes to the switchboard while no operator is signed in, and waits for the next one.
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
10:09:30 sam signs out
10:11 tess signs in on a shared phone
tess looks
  | tess: [hb] urgent from lab for @ana: "Bed 23: Hb 60" | Waiting for you | 1 unread
