# The nurse has thanked for the answer to a STAT. She sends her next text urgently, so she is warned if nobody sees it.
staff ana marta

02:00 ana pages marta stat "Bed 3 unresponsive" as collapse
  | marta's phone rings: "STAT message"
marta finishes collapse with "Stable now"
  | ana's phone rings: "Urgent message"
ana thanks for collapse
02:20 ana writes on collapse urgent "Unresponsive again"
  | marta's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message not answered"
02:31 ana looks
  | ana: [collapse] STAT to marta: "Bed 3 unresponsive" | Waiting for Marta (Not seen by Marta: call) | banner: call
  | ana:   urgent from you: "Unresponsive again" | Sent
