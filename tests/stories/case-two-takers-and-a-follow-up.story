# Two pharmacists have taken the page. The follow-up is not seen until both have opened it.
staff ana pia raj
team #pharmacy of pia raj

09:00 ana pages #pharmacy urgent "Bed 2: vancomycin, please" as vanc
  | pia's phone rings: "Urgent message"
  | raj's phone rings: "Urgent message"
pia takes vanc
raj takes vanc
09:01 ana writes on vanc "Make that 1 g"
  | pia's phone rings: "Urgent message"
  | raj's phone rings: "Urgent message"
pia finishes vanc
09:02 ana, raj look
  | ana: [vanc] urgent to #pharmacy: "Bed 2: vancomycin, please" | Taken by Raj (Not seen yet)
  | ana:   urgent from you: "Make that 1 g" | Delivered (1 of 2)
  | raj: [vanc] urgent from ana for #pharmacy: "Bed 2: vancomycin, please" | Taken by you | 1 unread
  | raj:   urgent from ana: "Make that 1 g"
