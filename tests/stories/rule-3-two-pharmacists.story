# Two pharmacists take a page, one of them without a signal. Only the first has it, and the second is told.
staff ana pia raj
team #pharmacy of pia, raj

09:00 ana pages #pharmacy routinely "Bed 6: the meropenem is missing" as dose
  | pia's phone rings: "New message"
  | raj's phone rings: "New message"
raj opens dose
  | raj: [dose] from ana for #pharmacy: "Bed 6: the meropenem is missing" | Waiting for #pharmacy
  | raj:   buttons: take cant forward finish hide
raj loses the signal
raj takes dose
  | raj's app warns: not sent yet
09:01 pia takes dose
raj has a signal again
raj opens dose
  | raj: [dose] from ana for #pharmacy: "Bed 6: the meropenem is missing" | Taken by Pia (your Take came too late)
  | raj:   buttons: take forward
ana looks
  | ana: [dose] to #pharmacy: "Bed 6: the meropenem is missing" | Taken by Pia
