# Ana corrects a routine page after its doctor has gone home. The new holder is rung, and nobody is alarmed.
staff ana marta ben
role %medicine held by marta

06:50 ana pages %medicine "Bed 4: glucose 22" as wrong
  | marta's phone rings: "New message"
06:52 marta finishes wrong with "6 units"
  | ana's phone rings: "New message"
07:00 marta hands the role %medicine to ben
  | ben's phone rings: "Your role has changed"
marta goes off duty covered by ben
07:05 ana corrects wrong to "Bed 14: glucose 22" as right
  | ben's phone rings: "New message"
07:07 ben finishes right with "4 units"
  | ana's phone rings: "New message"
07:20 ana, marta look
  | ana: [right] to %medicine: "Bed 14: glucose 22" | Done | 1 unread
  | ana:   from ben: "4 units"
  | marta: [wrong] from ana for %medicine: "Bed 4: glucose 22" | Corrected | banner: changed
  | marta: [right] from ana for %medicine: "Bed 14: glucose 22" | Done | 1 unread
