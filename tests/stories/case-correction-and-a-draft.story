# Marta begins an order, and is interrupted. It belongs to the heading that she saw then, although she sends it after the correction.
staff ana marta

10:00 ana pages marta routinely "Bed 4 needs insulin" as page
  | marta's phone rings: "New message"
marta begins to write on page "Give 4"
10:01 ana corrects page to "Bed 14 needs insulin"
  | marta's phone rings: "New message"
10:02 marta writes on page "Give 40"
  | ana's phone rings: "New message"
ana looks
  | ana: [page] to marta: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Waiting for Marta | 1 unread
  | ana:   from marta: "Give 40" | about "Bed 4 needs insulin"
