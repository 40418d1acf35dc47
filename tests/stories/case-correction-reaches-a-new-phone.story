# Marta replaces her phone without having opened a corrected page. The page is resent, and its correction with it.
staff ana marta
ana keeps the app open

10:00 ana pages marta urgent "Bed 4: fever" as page
  | marta's phone rings: "Urgent message"
ana corrects page to "Bed 14: fever"
marta looks
  | marta: [page] urgent from ana: "Bed 14: fever" | was "Bed 4: fever" | Waiting for you | 2 unread
marta replaces the phone
10:03 marta opens page
  | marta's phone rings: "Urgent message"
  | marta: [page] urgent from ana: "Bed 14: fever" | was "Bed 4: fever" | Waiting for you
  | marta:   urgent from ana, correcting: "Bed 14: fever"
  | marta:   buttons: take cant forward finish
