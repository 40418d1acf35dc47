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
  | ana: [potassium] urgent to marta: "Bed 14: potassium 6.1" | was "Bed 4: potassium 6.1" | Waiting for Marta (Not seen yet) | Sent again
  | ana:   urgent from you: "ECG shows peaked T waves" | Sent
  | marta: [potassium] urgent from ana: "Bed 14: potassium 6.1" | was "Bed 4: potassium 6.1" | Waiting for you | Sent again | 2 unread
  | marta:   urgent from ana: "ECG shows peaked T waves"
  | ana's phone rings: "Urgent message not answered", 2 times
  | marta's phone rings: "Urgent message", 4 times
02:25 ana looks
  | ana: [potassium] urgent to marta: "Bed 14: potassium 6.1" | was "Bed 4: potassium 6.1" | No answer: call (Not seen by Marta: call) | Sent again | banner: call
  | ana:   urgent from you: "ECG shows peaked T waves" | Delivered
marta finishes potassium with "Give calcium"
  | ana's phone rings: "Urgent message"
ana opens potassium
  | ana: [potassium] urgent to marta: "Bed 14: potassium 6.1" | was "Bed 4: potassium 6.1" | Done | Sent again
  | ana:   urgent from you, correcting: "Bed 14: potassium 6.1" | Read
  | ana:   urgent from you: "ECG shows peaked T waves" | Read
  | ana:   urgent from marta: "Give calcium"
  | ana:   buttons: forward finish thank
