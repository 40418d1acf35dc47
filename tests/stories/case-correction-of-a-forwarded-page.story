# Ben has taken a forwarded page, which is then corrected. He gets the correction too, and his Take of it counts.
staff ana marta ben
ana keeps the app open

10:00 ana pages marta urgent "Bed 4: potassium 6.1" as wrong
  | marta's phone rings: "Urgent message"
marta forwards wrong to ben
  | ben's phone rings: "Urgent message"
10:01 ben takes wrong
10:02 ana corrects wrong to "Bed 14: potassium 6.1" as right
  | ben's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
marta, ben look
  | marta: [wrong] urgent from ana: "Bed 4: potassium 6.1" | Corrected | banner: changed
  | marta: [right] urgent from ana: "Bed 14: potassium 6.1" | Waiting for you | 1 unread
  | ben: [wrong] urgent from ana for @marta: "Bed 4: potassium 6.1" | Corrected | banner: changed
  | ben: [right] urgent from ana for @marta: "Bed 14: potassium 6.1" | Waiting for you | 1 unread
10:03 ben takes right
ana looks
  | ana: [right] urgent to marta: "Bed 14: potassium 6.1" | Taken by Ben
