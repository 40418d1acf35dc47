# Ben opens two pages to the pharmacy and answers one. Sam, who comes on for the next shift, gets the other.
staff ana ben sam
team #pharmacy of ben

06:55 ana pages #pharmacy routinely "Bed 4: vancomycin dose?" as dose
  | ben's phone rings: "New message"
ana pages #pharmacy routinely "Bed 2: may she have ibuprofen?" as other
ben opens dose
  | ben: [dose] from ana for #pharmacy: "Bed 4: vancomycin dose?" | Waiting for #pharmacy
  | ben:   buttons: take cant forward finish hide
ben writes on other "Yes"
  | ana's phone rings: "New message"
07:00 operator adds sam to #pharmacy
  | ana's phone rings: "A colleague cannot read your message yet"
operator removes ben from #pharmacy
  | sam's phone rings: "New message"
07:05 ana, sam look
  | sam's phone rings: "New message"
  | ana: [other] to #pharmacy: "Bed 2: may she have ibuprofen?" | Waiting for #pharmacy | 1 unread
  | ana:   from ben: "Yes"
  | ana: [dose] to #pharmacy: "Bed 4: vancomycin dose?" | Waiting for #pharmacy
  | sam: [dose] from ana for #pharmacy: "Bed 4: vancomycin dose?" | Waiting for #pharmacy | 1 unread
sam finishes dose with "1 g"
  | ana's phone rings: "New message"
ana opens dose
  | ana: [dose] to #pharmacy: "Bed 4: vancomycin dose?" | Done
  | ana:   from sam: "1 g"
  | ana:   buttons: forward finish thank
