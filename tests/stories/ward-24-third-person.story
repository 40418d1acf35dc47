# A nurse brings the pharmacist into her talk with the doctor. The pharmacist gets all that was said.
staff ana marta pia

09:00 ana pages marta urgent "Bed 6: vancomycin level 28" as level
  | marta's phone rings: "Urgent message"
marta writes on level "Ask pharmacy for the next dose"
  | ana's phone rings: "Urgent message"
ana adds pia to level "What do you advise?"
  | marta's phone rings: "New message"
  | pia's phone rings: "Urgent message"
09:02 marta looks
  | marta: [level] urgent from ana: "Bed 6: vancomycin level 28" | Waiting for you | 1 unread
  | marta:   from ana, forwarding to pia: "What do you advise?"
pia opens level
  | pia: [level] urgent from ana for @marta: "Bed 6: vancomycin level 28" | Waiting for Marta
  | pia:   urgent from marta: "Ask pharmacy for the next dose"
  | pia:   from ana, forwarding to pia: "What do you advise?"
  | pia:   buttons: forward finish thank
pia writes on level "Skip one, then 750 mg"
  | ana's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
