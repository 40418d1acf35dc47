# A reply is "Not delivered" when the person for whom it is meant has signed out, although the cover can read it.
policy history_hours is 72
policy shift_hours is 13
staff marta omar
staff ana without phones
ana signs in on a shared phone
role %medicine held by marta then omar

18:50 ana pages %medicine urgent "Bed 6: BP 88/50" as bp
  | marta's phone rings: "Urgent message"
ana signs out
  | ana: is warned: [bp] urgent to %medicine: "Bed 6: BP 88/50" | Waiting for Marta
marta declines bp with "In theatre"
  | omar's phone rings: "Urgent message"
marta opens bp
  | marta: [bp] urgent from ana for %medicine: "Bed 6: BP 88/50" | Waiting for Omar
  | marta:   urgent from you: "In theatre" | Not delivered: call (Ana has signed out)
  | marta:   @ana: gone
  | marta:   buttons: take forward
omar opens bp
  | omar: [bp] urgent from ana as cover for %medicine: "Bed 6: BP 88/50" | Waiting for you
  | omar:   from marta: "In theatre"
  | omar:   @ana: gone
  | omar:   buttons: take cant forward finish
