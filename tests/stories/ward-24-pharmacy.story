# A nurse asks the pharmacy for a missing dose. One pharmacist takes the page, and the other sees that.
staff ana pia raj
team #pharmacy of pia, raj

09:00 ana pages #pharmacy urgent "Bed 6: the 09:00 meropenem is missing" as dose
  | pia's phone rings: "Urgent message"
  | raj's phone rings: "Urgent message"
09:01 pia takes dose
raj opens dose
  | raj: [dose] urgent from ana for #pharmacy: "Bed 6: the 09:00 meropenem is missing" | Taken by Pia
  | raj:   buttons: take forward
ana looks
  | ana: [dose] urgent to #pharmacy: "Bed 6: the 09:00 meropenem is missing" | Taken by Pia
