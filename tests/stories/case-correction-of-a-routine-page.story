# Ana corrects a routine page that Ben has finished for Marta. It asks Ben again, and Ana is warned if he does not open it.
staff ana marta ben

02:00 ana pages marta routinely "Bed 4: glucose 22" as page
  | marta's phone rings: "New message"
02:01 marta forwards page to ben
  | ben's phone rings: "New message"
02:02 ben finishes page with "6 units"
  | ana's phone rings: "New message"
02:05 ana corrects page to "Bed 14: glucose 22"
  | ben's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
02:20 ana, ben look
  | ana: [page] to marta: "Bed 14: glucose 22" | was "Bed 4: glucose 22" | Ben has not seen the correction (Not seen by Ben: call) | banner: call
  | ben: [page] from ana for @marta: "Bed 14: glucose 22" | was "Bed 4: glucose 22" | Waiting for you | 1 unread | banner: correction
