# Tom's Take has relieved Priya, so Ana's question does not ring her. She reads it on the page, and her remark is not marked as crossed.
staff ana priya tom
team #pharmacy of priya tom

02:00 ana pages #pharmacy urgent "Bed 6: vancomycin dose?" as dose
  | priya's phone rings: "Urgent message"
  | tom's phone rings: "Urgent message"
tom takes dose
02:01 ana writes on dose "Creatinine is 210"
  | tom's phone rings: "Urgent message"
02:02 priya writes on dose "Then take a level first"
  | ana's phone rings: "Urgent message"
  | tom's phone rings: "Urgent message"
ana opens dose
  | ana: [dose] urgent to #pharmacy: "Bed 6: vancomycin dose?" | Taken by Tom (Not seen yet)
  | ana:   urgent from you: "Creatinine is 210" | Sent
  | ana:   urgent from priya: "Then take a level first"
  | ana:   buttons: forward finish thank
