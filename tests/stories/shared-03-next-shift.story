# A nurse signs in on another phone for her next shift. Her finished page is there, and nothing rings or is unread
# again.
policy history_hours is 72
policy shift_hours is 13
staff marta
staff ana without phones
ana signs in on a shared phone

19:00 ana pages marta urgent "Bed 5: INR 6.1" as inr
  | marta's phone rings: "Urgent message"
marta writes on inr "Hold warfarin"
  | ana's phone rings: "Urgent message"
marta finishes inr
ana opens inr
  | ana: [inr] urgent to marta: "Bed 5: INR 6.1" | Done
  | ana:   urgent from marta: "Hold warfarin"
  | ana:   buttons: forward finish thank
ana signs out
19:30 ana signs in on a shared phone
ana looks
  | ana: [inr] urgent to marta: "Bed 5: INR 6.1" | Done
ana opens inr
  | ana: [inr] urgent to marta: "Bed 5: INR 6.1" | Done
  | ana:   urgent from marta: "Hold warfarin"
  | ana:   buttons: forward finish thank
