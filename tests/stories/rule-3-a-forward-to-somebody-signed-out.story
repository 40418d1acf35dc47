# Marta forwards a page to Ben, who has signed out. Both sides read that, and the page returns to her at its deadline.
staff ana marta
staff ben without phones
policy history_hours is 72
policy shift_hours is 12

ben signs in on a shared phone
ben signs out
02:00 ana pages marta urgent "Bed 4: potassium 6.1" as potassium
  | marta's phone rings: "Urgent message"
marta takes potassium
02:01 marta forwards potassium to ben
02:02 ana, marta look
  | ana: [potassium] urgent to marta: "Bed 4: potassium 6.1" | Waiting for Ben (Ben has signed out; still with Marta)
  | marta: [potassium] urgent from ana: "Bed 4: potassium 6.1" | Waiting for Ben (Ben has signed out; still yours)
  | marta:   from you, forwarding to ben: "Forwarded to ben." | Not delivered: call (Ben has signed out)
  | ana's phone rings: "An urgent page has come back to you"
  | marta's phone rings: "An urgent page has come back to you"
02:15 ana, marta look
  | ana: [potassium] urgent to marta: "Bed 4: potassium 6.1" | Ben has not taken over (call) | banner: call
  | marta: [potassium] urgent from ana: "Bed 4: potassium 6.1" | Ben has not taken over (call) | banner: call
  | marta:   from you, forwarding to ben: "Forwarded to ben." | Not delivered: call (Ben has signed out)
