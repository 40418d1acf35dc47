# Marta writes an order in the lift, while Ana corrects the bed. The order stays with bed 4, on the page, in rows and in search.
# Her Done is void, so the page still waits for her.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 4 needs insulin" as page
  | marta's phone rings: "New message"
marta opens page
  | marta: [page] from ana for %medicine: "Bed 4 needs insulin" | Waiting for you
  | marta:   buttons: take cant forward finish
marta loses the signal
marta finishes page with "Give 40" as order
  | marta's app warns: not sent yet
10:01 ana corrects page to "Bed 14 needs insulin" as fix
10:02 marta has a signal again
  | marta's phone rings: "New message"
marta, ana look
  | ana's phone rings: "New message"
  | marta: [page] from ana for %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Waiting for you (not finished: read what is new) | 1 unread | banner: correction
  | marta:   [order] from you: "Give 40" | about "Bed 4 needs insulin" | Written before you saw the correction | Sent
  | ana: [page] to %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Marta has not seen the correction | 1 unread
  | ana:   [order] from marta: "Give 40" | about "Bed 4 needs insulin" | Written before Marta saw the correction
ana searches for "Give 40"
  | ana: 10:00 [order] from marta: "Give 40" | about "Bed 4 needs insulin" | Written before Marta saw the correction
  | ana:   on the page "Bed 4 needs insulin"
marta finishes page with "Give 4"
  | ana's phone rings: "New message"
ana opens page
  | ana: [page] to %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Done
  | ana:   [order] from marta: "Give 40" | about "Bed 4 needs insulin" | Written before Marta saw the correction
  | ana:   [fix] from you, correcting: "Bed 14 needs insulin" | Read
  | ana:   from marta: "Give 4"
  | ana:   buttons: forward finish thank
