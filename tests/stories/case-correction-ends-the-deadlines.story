# Nobody has opened a team's page or its follow-up when it is corrected. The follow-up stays under the old page, and nobody is warned.
staff ana pia
team #pharmacy of pia

10:00 ana pages #pharmacy urgent "Bed 4: meropenem is missing" as wrong
  | pia's phone rings: "Urgent message"
ana writes on wrong "It was due at 09:00"
  | pia's phone rings: "Urgent message"
ana corrects wrong to "Bed 14: meropenem is missing" as right
  | pia's phone rings: "Urgent message"
pia looks
  | pia: [right] urgent from ana for #pharmacy: "Bed 14: meropenem is missing" | Waiting for #pharmacy | 1 unread
  | pia: [wrong] urgent from ana for #pharmacy: "Bed 4: meropenem is missing" | Corrected | 1 unread
  | pia:   urgent from ana: "It was due at 09:00"
pia takes right
10:15 ana, pia look
  | ana: [right] urgent to #pharmacy: "Bed 14: meropenem is missing" | Taken by Pia
  | pia: [right] urgent from ana for #pharmacy: "Bed 14: meropenem is missing" | Taken by you
  | pia: [wrong] urgent from ana for #pharmacy: "Bed 4: meropenem is missing" | Corrected | 1 unread
  | pia:   urgent from ana: "It was due at 09:00"
