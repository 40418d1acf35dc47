# Pia and Raj answer at once, with different doses. Every phone marks the later answer, and Raj is told.
staff ana pia raj
team #pharmacy of pia raj

10:00 ana pages #pharmacy urgent "Bed 4: gentamicin dose?" as page
  | pia's phone rings: "Urgent message"
  | raj's phone rings: "Urgent message"
raj opens page
  | raj: [page] urgent from ana for #pharmacy: "Bed 4: gentamicin dose?" | Waiting for #pharmacy
  | raj:   buttons: take cant forward finish hide
raj loses the signal
raj takes page
  | raj's app warns: not sent yet
raj writes on page "Give 240 mg"
  | raj's app warns: not sent yet
10:01 pia finishes page with "Give 320 mg"
  | ana's phone rings: "Urgent message"
10:02 raj has a signal again
raj, ana, pia look
  | ana's phone rings: "Urgent message"
  | raj: [page] urgent from ana for #pharmacy: "Bed 4: gentamicin dose?" | Done (your Take came too late) | 1 unread
  | raj:   urgent from you: "Give 240 mg" | Written before you saw: Give 320 mg (Pia had taken the page) | Sent
  | ana: [page] urgent to #pharmacy: "Bed 4: gentamicin dose?" | Done | 2 unread
  | ana:   urgent from raj: "Give 240 mg" | Written before Raj saw: Give 320 mg (Pia had taken the page)
  | pia: [page] urgent from ana for #pharmacy: "Bed 4: gentamicin dose?" | Done (Not seen yet) | 1 unread
  | pia:   from raj: "Give 240 mg" | Written before Raj saw: Give 320 mg (you had taken the page)
ana opens page
  | ana: [page] urgent to #pharmacy: "Bed 4: gentamicin dose?" | Done
  | ana:   urgent from raj: "Give 240 mg" | Written before Raj saw: Give 320 mg (Pia had taken the page)
  | ana:   urgent from pia: "Give 320 mg"
  | ana:   buttons: forward finish thank
