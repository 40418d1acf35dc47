# A correction cannot be withdrawn by itself. Withdrawing the page removes every heading.
staff ana marta

10:00 ana pages marta urgent "Bed 4: fever" as page
  | marta's phone rings: "Urgent message"
ana corrects page to "Bed 14: fever" as fix
marta opens page
  | marta: [page] urgent from ana: "Bed 14: fever" | was "Bed 4: fever" | Waiting for you
  | marta:   [fix] urgent from ana, correcting: "Bed 14: fever"
  | marta:   buttons: take cant forward finish
ana withdraws fix
  | ana: error invalid: a correction cannot be recalled; correct the page again, or recall it
ana withdraws page
  | marta's phone rings: "Urgent message"
ana, marta look
  | ana: nothing is waiting
  | marta: [page] urgent from ana | Withdrawn | 1 unread | banner: changed
  | marta:   [fix] urgent from ana | Withdrawn
marta opens page
  | marta: [page] urgent from ana | Withdrawn | banner: changed
  | marta:   [fix] urgent from ana | Withdrawn
  | marta:   buttons: finish
