# The doctor answers and finishes in one step. The page stays on her list until the nurse has seen the order.
staff ana marta

09:00 ana pages marta urgent "Bed 4: INR 5.2" as inr
  | marta's phone rings: "Urgent message"
09:01 marta finishes inr with "Hold warfarin"
  | ana's phone rings: "Urgent message"
marta looks
  | marta: [inr] urgent from ana: "Bed 4: INR 5.2" | Done (Not seen yet)
09:02 ana opens inr
  | ana: [inr] urgent to marta: "Bed 4: INR 5.2" | Done
  | ana:   urgent from marta: "Hold warfarin"
  | ana:   buttons: forward finish thank
marta looks
  | marta: nothing is waiting
ana thanks for inr
ana, marta look
  | ana: nothing is waiting
  | marta: nothing is waiting
