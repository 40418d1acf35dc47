# A nurse asks the pharmacy for a dose that is not urgent. It is a page without a deadline, which a muted chat does not silence.
staff ana pia raj
team #pharmacy of pia, raj

09:00 raj mutes #pharmacy until 18:00
ana pages #pharmacy routinely "Bed 6: tonight's statin is missing" as dose
  | pia's phone rings: "New message"
  | raj's phone rings: "New message"
09:20 ana, raj look
  | ana: [dose] to #pharmacy: "Bed 6: tonight's statin is missing" | Waiting for #pharmacy
  | raj: [dose] from ana for #pharmacy: "Bed 6: tonight's statin is missing" | Waiting for #pharmacy | 1 unread
pia takes dose
ana, raj look
  | ana: [dose] to #pharmacy: "Bed 6: tonight's statin is missing" | Taken by Pia
  | raj: [dose] from ana for #pharmacy: "Bed 6: tonight's statin is missing" | Taken by Pia | 1 unread
