# The role changes hands after a follow-up. Ana is not told that its new holder has left it.
staff ana marta ben
role %medicine held by marta

06:53 ana pages %medicine urgent "Bed 3 dizzy" as page
  | marta's phone rings: "Urgent message"
06:55 ana writes on page "70/40"
  | marta's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
07:00 operator gives %medicine to ben
  | ben's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
07:01 ben finishes page with "Coming with fluids"
  | ana's phone rings: "Urgent message"
07:02 ana opens page
  | ana: [page] urgent to %medicine: "Bed 3 dizzy" | Done
  | ana:   urgent from you: "70/40" | Sent (read by Ben)
  | ana:   urgent from ben: "Coming with fluids"
  | ana:   buttons: forward finish thank
