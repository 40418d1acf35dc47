# A recovery keeps the page. It is raised again all the same, and one Take ends its only deadline.
staff ana marta ben
role %medicine held by marta then ben

02:10 ana pages %medicine urgent "Bed 4: potassium 6.1" as potassium
  | marta's phone rings: "Urgent message"
ana writes on potassium "ECG shows peaked T waves"
  | marta's phone rings: "Urgent message"
operator restores the cluster
  | marta's phone rings: "Urgent message"
ana, marta look
  | marta's phone rings: "Urgent message"
  | ana: [potassium] urgent to %medicine: "Bed 4: potassium 6.1" | Waiting for Marta (Not seen yet) | Sent again
  | ana:   urgent from you: "ECG shows peaked T waves" | Sent
  | marta: [potassium] urgent from ana for %medicine: "Bed 4: potassium 6.1" | Waiting for you | Sent again | 2 unread
  | marta:   urgent from ana: "ECG shows peaked T waves"
  | marta: chat @wardpost, last from wardpost: notice "role" about %medicine | 1 unread
marta takes potassium
02:40 ana, ben look
  | ana: [potassium] urgent to %medicine: "Bed 4: potassium 6.1" | Taken by Marta | Sent again
  | ana:   urgent from you: "ECG shows peaked T waves" | Read
  | ben: nothing is waiting
