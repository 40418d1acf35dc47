# Ana corrects a routine page that Marta had forwarded. Ben is rung as for a routine page, and Ana gets no warning.
staff ana marta ben

02:00 ana pages marta routinely "Bed 4: glucose 22" as wrong
  | marta's phone rings: "New message"
02:01 marta forwards wrong to ben
  | ben's phone rings: "New message"
02:02 ben finishes wrong with "6 units"
  | ana's phone rings: "New message"
02:05 ana corrects wrong to "Bed 14: glucose 22" as right
  | ben's phone rings: "New message"
  | marta's phone rings: "New message"
02:20 ana, ben look
  | ana: [right] to marta: "Bed 14: glucose 22" | Waiting for Marta
  | ben: [wrong] from ana for @marta: "Bed 4: glucose 22" | Corrected | banner: changed
  | ben: [right] from ana for @marta: "Bed 14: glucose 22" | Waiting for you | 1 unread
