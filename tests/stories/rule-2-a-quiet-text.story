# A quiet text rings nobody, and reopens nothing.
staff ana marta

09:00 ana pages marta urgent "Bed 8: glucose 2.9" as sugar
  | marta's phone rings: "Urgent message"
marta finishes sugar
09:15 ana writes on sugar quietly "It is 5.6 now"
ana, marta look
  | ana: nothing is waiting
  | marta: [sugar] urgent from ana: "Bed 8: glucose 2.9" | Done | 1 unread
  | marta:   from ana: "It is 5.6 now"
