# A page is corrected while its forward waits. Its reader answers the new heading, and that relieves the forwarder.
staff ana marta ben

10:00 ana pages marta urgent "Bed 4: potassium 6.1" as page
  | marta's phone rings: "Urgent message"
marta forwards page to ben
  | ben's phone rings: "Urgent message"
10:01 ana corrects page to "Bed 14: potassium 6.1"
  | ben's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
ben finishes page with "Insulin given"
  | ana's phone rings: "Urgent message"
ben looks
  | ben: [page] urgent from ana for @marta: "Bed 14: potassium 6.1" | was "Bed 4: potassium 6.1" | Done (Not seen yet)
