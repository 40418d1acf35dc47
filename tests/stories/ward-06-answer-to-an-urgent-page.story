# A doctor gives an order on an urgent page and taps Done, while the nurse has a routine request open too.
staff ana marta
role %medicine held by marta

14:55 ana pages %medicine "Bed 7 would like a nicotine patch" as patch
  | marta's phone rings: "New message"
15:00 ana pages %medicine urgent "Bed 5: INR 6.1" as inr
  | marta's phone rings: "Urgent message"
15:02 marta writes on inr "Hold warfarin"
  | ana's phone rings: "Urgent message"
marta finishes inr
ana, marta look
  | ana: [inr] urgent to %medicine: "Bed 5: INR 6.1" | Done | 1 unread
  | ana:   urgent from marta: "Hold warfarin"
  | ana: [patch] to %medicine: "Bed 7 would like a nicotine patch" | Waiting for Marta
  | marta: [inr] urgent from ana for %medicine: "Bed 5: INR 6.1" | Done (Not seen yet)
  | marta: [patch] from ana for %medicine: "Bed 7 would like a nicotine patch" | Waiting for you | 1 unread
