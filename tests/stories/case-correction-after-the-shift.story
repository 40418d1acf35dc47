# Ana corrects a finished page after its doctor has gone home. It asks the role's new holder, and nobody is alarmed.
staff ana marta ben
role %medicine held by marta

06:50 ana pages %medicine "Bed 4: glucose 22" as page
  | marta's phone rings: "New message"
06:52 marta finishes page with "6 units"
  | ana's phone rings: "New message"
07:00 marta hands the role %medicine to ben
  | ben's phone rings: "Your role has changed"
marta goes off duty covered by ben
07:05 ana corrects page to "Bed 14: glucose 22"
  | ben's phone rings: "New message"
07:07 ben finishes page with "4 units"
  | ana's phone rings: "New message"
07:20 ana, marta look
  | ana: [page] to %medicine: "Bed 14: glucose 22" | was "Bed 4: glucose 22" | Done | 1 unread
  | ana:   from ben: "4 units"
  | marta: [page] from ana for %medicine: "Bed 14: glucose 22" | was "Bed 4: glucose 22" | Done | 1 unread
