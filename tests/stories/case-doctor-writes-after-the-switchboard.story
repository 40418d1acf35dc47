# The switchboard has taken a STAT, and telephones the doctor, who writes an order without tapping Take.
# The nurse's question must ring the doctor, and the operator's glance must not count as hers.
staff ana marta sam
role %medicine held by marta
last resort is sam

03:00:00 ana pages %medicine stat "Bed 7: pulse 38" as pulse
  | marta's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | marta's phone rings: "STAT message", 4 times
  | sam's phone rings: "STAT message"
03:02:15 sam takes pulse
marta writes on pulse "Give atropine"
  | ana's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message"
ana writes on pulse urgent "What dose?"
  | marta's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message"
sam opens pulse
  | sam: [pulse] STAT from ana as cover for %medicine: "Bed 7: pulse 38" | Taken by you
  | sam:   urgent from marta: "Give atropine"
  | sam:   urgent from ana: "What dose?"
  | sam:   buttons: forward finish
  | ana's phone rings: "Urgent message not answered"
03:14 ana, marta triage
  | ana: needs me: [pulse] | Taken by Sam (Not seen by Marta: call) | banner: call | red
  | marta: needs me: [pulse] | Taken by Sam | 1 unread
marta writes on pulse "0.5 mg"
  | ana's phone rings: "Urgent message"
  | sam's phone rings: "Urgent message"
ana triages
  | ana: needs me: [pulse] | Taken by Sam | 1 unread
