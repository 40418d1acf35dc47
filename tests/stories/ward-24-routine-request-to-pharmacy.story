# A nurse asks the pharmacy for a dose that is not urgent.
known fault: Ana should be able to send this as a page that one pharmacist takes. It can only be chat.
staff ana pia raj
team #pharmacy of pia, raj

09:00 ana pages #pharmacy "Bed 6: tonight's statin is missing" as dose
  | pia's phone rings: "New message"
  | raj's phone rings: "New message"
09:01 pia takes dose
  | pia: [dose] has no button "take"
ana, raj look
  | ana: nothing is waiting
  | raj: chat #pharmacy, last from ana: "Bed 6: tonight's statin is missing" | 1 unread
