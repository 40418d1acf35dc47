# The operator and the doctor both take a STAT, and the doctor finishes it. Nobody waits for the operator to read on.
staff ana marta sam
role %medicine held by marta
last resort is sam

03:00:00 ana pages %medicine stat "Bed 7: pulse 38" as pulse
  | marta's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | marta's phone rings: "STAT message", 4 times
  | sam's phone rings: "STAT message"
03:02:15 sam takes pulse
marta takes pulse
ana writes on pulse urgent "Atropine given"
  | marta's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message"
marta finishes pulse
ana writes on pulse "Thanks"
  | marta's phone rings: "Urgent message"
03:14 ana, marta, sam triage
  | ana: waiting: [pulse] | Waiting for Marta (Not seen yet)
  | marta: needs me: [pulse] | Waiting for you | 1 unread
  | sam: waiting: [pulse] | Waiting for Marta | 1 unread
