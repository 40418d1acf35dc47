# An unanswered urgent page is raised again, with its correction and its texts, and keeps its warnings.
staff ana marta
operator makes a backup

02:10 ana pages marta urgent "Bed 4: potassium 6.1" as potassium
  | marta's phone rings: "Urgent message"
marta opens potassium
  | marta: [potassium] urgent from ana: "Bed 4: potassium 6.1" | Waiting for you
  | marta:   buttons: take cant forward finish
ana corrects potassium to "Bed 14: potassium 6.1"
  | marta's phone rings: "Urgent message"
ana writes on potassium "ECG shows peaked T waves"
  | marta's phone rings: "Urgent message"
operator restores the cluster
ana, marta look
  | marta's phone rings: "Urgent message"
  | ana: urgent to marta: "Bed 14: potassium 6.1" | Waiting for Marta | Sent again
  | marta: [potassium] urgent from ana: "Bed 4: potassium 6.1" | Corrected | 1 unread | banner: changed
  | marta:   urgent from ana: "ECG shows peaked T waves"
  | marta: urgent from ana: "Bed 14: potassium 6.1" | Waiting for you | Sent again | 1 unread
  | ana's phone rings: "Urgent message not answered"
  | marta's phone rings: "Urgent message", 4 times
02:25 ana looks
  | ana: urgent to marta: "Bed 14: potassium 6.1" | No answer: call (waiting for Marta) | Sent again | banner: call
marta finishes potassium with "Give calcium"
  | marta: error exists: the page is not open, so the text was not sent
ana opens potassium
  | ana: [potassium] urgent to marta: "Bed 4: potassium 6.1" | Corrected
  | ana:   urgent from you: "ECG shows peaked T waves" | Read
