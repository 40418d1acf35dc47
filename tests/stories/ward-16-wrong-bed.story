# A nurse notices that she has named the wrong bed. The doctor has already answered, so she must open the correction.
# Her order stays under the old heading.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 4 needs insulin" as page
  | marta's phone rings: "New message"
marta writes on page "Give 40"
  | ana's phone rings: "New message"
ana corrects page to "Bed 14 needs insulin"
  | marta's phone rings: "Urgent message"
ana, marta look
  | ana: [page] to %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Marta has not seen the correction
  | marta: [page] from ana for %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Waiting for you | 1 unread | banner: correction
marta opens page
  | marta: [page] from ana for %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Waiting for you
  | marta:   from you: "Give 40" | about "Bed 4 needs insulin" | Read
  | marta:   from ana, correcting: "Bed 14 needs insulin"
  | marta:   buttons: take cant forward finish
ana, marta look
  | ana: [page] to %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Waiting for Marta
  | marta: [page] from ana for %medicine: "Bed 14 needs insulin" | was "Bed 4 needs insulin" | Waiting for you
