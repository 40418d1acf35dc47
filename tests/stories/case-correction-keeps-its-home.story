# The correction of a forwarded page follows the five rules too, so its reader's answer has to be seen.
staff ana marta ben

10:00 ana pages marta urgent "Bed 4: potassium 6.1" as wrong
  | marta's phone rings: "Urgent message"
marta forwards wrong to ben
  | ben's phone rings: "Urgent message"
10:01 ana corrects wrong to "Bed 14: potassium 6.1" as right
  | ben's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
ben finishes right with "Insulin given"
  | ana's phone rings: "Urgent message"
ben looks
  | ben: [right] urgent from ana for @marta: "Bed 14: potassium 6.1" | Done (Not seen yet)
  | ben: [wrong] urgent from ana for @marta: "Bed 4: potassium 6.1" | Corrected | 1 unread
  | ben:   from marta, forwarding to ben: "Forwarded to ben."
