# Marta has handed the page over and gone home. The correction rings and waits for Sam alone.
staff ana marta sam

10:00 ana pages marta urgent "Bed 4: drain is full" as page
  | marta's phone rings: "Urgent message"
marta forwards page to sam
  | sam's phone rings: "Urgent message"
sam takes page
marta goes off duty
10:05 ana corrects page to "Bed 14: drain is full"
  | sam's phone rings: "Urgent message"
ana, marta, sam look
  | ana: [page] urgent to marta: "Bed 14: drain is full" | was "Bed 4: drain is full" | Sam has not seen the correction
  | marta: nothing is waiting
  | sam: [page] urgent from ana for @marta: "Bed 14: drain is full" | was "Bed 4: drain is full" | Taken by you | 1 unread | banner: correction
sam writes on page "Coming"
  | ana's phone rings: "Urgent message"
10:08 ana opens page
  | ana: [page] urgent to marta: "Bed 14: drain is full" | was "Bed 4: drain is full" | Taken by Sam
  | ana:   from marta, forwarding to sam: "Forwarded to sam." | about "Bed 4: drain is full"
  | ana:   urgent from you, correcting: "Bed 14: drain is full" | Read
  | ana:   urgent from sam: "Coming"
  | ana:   buttons: forward finish thank
10:20 ana, marta look
  | ana: [page] urgent to marta: "Bed 14: drain is full" | was "Bed 4: drain is full" | Taken by Sam
  | marta: nothing is waiting
