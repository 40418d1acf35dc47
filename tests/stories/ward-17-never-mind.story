# A nurse ends a request that she no longer needs. It leaves the doctor's list, and its deadline passes in silence.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine urgent "Bed 2: no order for the antibiotic" as order
  | marta's phone rings: "Urgent message"
10:01 ana finishes order
10:12 ana, marta look
  | ana: nothing is waiting
  | marta: [order] urgent from ana for %medicine: "Bed 2: no order for the antibiotic" | Closed, not taken | 1 unread
marta opens order
  | marta: [order] urgent from ana for %medicine: "Bed 2: no order for the antibiotic" | Closed, not taken
  | marta:   buttons: forward
