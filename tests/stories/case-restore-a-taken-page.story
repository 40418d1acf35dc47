# A taken page is no longer tracked after a restore. What was written in a dead spot is refused aloud, and goes as a new page.
staff ana marta
operator makes a backup

02:10 ana pages marta urgent "Bed 4: potassium 6.1" as potassium
  | marta's phone rings: "Urgent message"
marta takes potassium
ana looks
  | ana: [potassium] urgent to marta: "Bed 4: potassium 6.1" | Taken by Marta
marta loses the signal
marta finishes potassium with "Give calcium" as order
  | marta's app warns: not sent yet
operator restores the cluster
marta keeps the app open
marta has a signal again
  | marta's open app announces a refusal
marta opens potassium
  | marta: [potassium] urgent from ana: "Bed 4: potassium 6.1" | Taken by you (your Done was not sent: the page is no longer tracked)
  | marta:   [order] urgent from you: "Give calcium" | Not delivered: call (the page is no longer tracked)
  | marta:   buttons: forward finish
marta sends order as a new page
  | ana's phone rings: "Urgent message"
marta finishes potassium
ana writes on potassium "Repeat is 6.4"
  | marta's open app announces a message: urgent
ana, marta look
  | ana: urgent from marta: "Give calcium About the page from Ana, 2023-11-14 22:13 UTC: Bed 4: potassium 6.1" | Waiting for you | 1 unread
  | ana: [potassium] urgent to marta: "Bed 4: potassium 6.1" | Taken by Marta (No longer tracked)
  | ana: urgent to marta: "Repeat is 6.4 About the page from Ana, 2023-11-14 22:13 UTC: Bed 4: potassium 6.1" | Waiting for Marta
  | marta: urgent from ana: "Repeat is 6.4 About the page from Ana, 2023-11-14 22:13 UTC: Bed 4: potassium 6.1" | Waiting for you | 1 unread
  | marta: urgent to ana: "Give calcium About the page from Ana, 2023-11-14 22:13 UTC: Bed 4: potassium 6.1" | Waiting for Ana
