# Sam forwards two results, and goes off duty. So does Marta, so hers rings Sam at home. Tom is on duty, and has his listed.
staff sam marta tom
system lab

19:50 lab reports to sam urgent "Bed 8: Na 121" with key na as sodium
  | sam's phone rings: "Urgent message"
sam forwards sodium to tom
  | tom's phone rings: "Urgent message"
19:55 lab reports to sam urgent "Bed 3: K 6.4" with key k as potassium
  | sam's phone rings: "Urgent message"
sam forwards potassium to marta
  | marta's phone rings: "Urgent message"
19:58 marta goes off duty
sam goes off duty
20:02 time passes
  | sam's phone rings: "An urgent page has come back to you"
20:06 sam looks
  | sam: [sodium] urgent from lab: "Bed 8: Na 121" | Tom has not taken over (call) | banner: call
  | sam: [potassium] urgent from lab: "Bed 3: K 6.4" | Marta has not taken over (call) | banner: call
