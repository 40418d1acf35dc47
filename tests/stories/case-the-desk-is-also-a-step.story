# The last resort only finds somebody, also when a role names it as a step. Ana's reply is meant for Omar.
staff ana omar desk
last resort is desk
role %cardio held by omar then desk

03:00 ana pages %cardio stat "Bed 7: pulse 38" as pulse
  | omar's phone rings: "STAT message"
  | ana's phone rings: "STAT not acknowledged"
  | desk's phone rings: "STAT message"
  | omar's phone rings: "STAT message", 4 times
03:02:15 desk takes pulse
03:03 omar writes on pulse "What is the pressure?"
  | ana's phone rings: "Urgent message"
  | desk's phone rings: "Urgent message"
03:04 ana writes on pulse urgent "70 over 40"
  | desk's phone rings: "Urgent message"
  | omar's phone rings: "Urgent message"
desk opens pulse
  | desk: [pulse] STAT from ana as cover for %cardio: "Bed 7: pulse 38" | Taken by you
  | desk:   urgent from omar: "What is the pressure?"
  | desk:   urgent from ana: "70 over 40"
  | desk:   buttons: forward finish
  | ana's phone rings: "Urgent message not answered"
03:20 ana, omar look
  | ana: [pulse] STAT to %cardio: "Bed 7: pulse 38" | Taken by Desk (Not seen by Omar: call) | banner: call
  | ana:   urgent from you: "70 over 40" | Delivered (1 of 2)
  | omar: [pulse] STAT from ana for %cardio: "Bed 7: pulse 38" | Taken by Desk | 1 unread
  | omar:   urgent from ana: "70 over 40"
