# An open STAT is raised again after a restore. It is the same page on both phones, and its new home decides it.
staff ana marta ben
role %medicine held by marta then ben
operator makes a backup

02:10 ana pages %medicine stat "Bed 3 unresponsive" as collapse
  | marta's phone rings: "STAT message"
ana writes on collapse "No pulse"
  | marta's phone rings: "STAT message"
operator restores the cluster
  | marta's phone rings: "Your role has changed"
ana, marta look
  | marta's phone rings: "STAT message"
  | ana: [collapse] STAT to %medicine: "Bed 3 unresponsive" | Waiting for Marta (Not seen yet) | Sent again
  | ana:   urgent from you: "No pulse" | Sent
  | marta: [collapse] STAT from ana for %medicine: "Bed 3 unresponsive" | Waiting for you | Sent again | 2 unread | banner: answer
  | marta:   urgent from ana: "No pulse"
  | marta: chat @wardpost, last from wardpost: notice "role" about %medicine | 1 unread
marta takes collapse
marta opens collapse
  | marta: [collapse] STAT from ana for %medicine: "Bed 3 unresponsive" | Taken by you | Sent again
  | marta:   urgent from ana: "No pulse"
  | marta:   buttons: forward finish
02:30 ana looks
  | ana: [collapse] STAT to %medicine: "Bed 3 unresponsive" | Taken by Marta | Sent again
  | ana:   urgent from you: "No pulse" | Read
