# Ben has relieved Marta, so the correction is not unread for her. What she writes after seeing it belongs to bed 14.
staff ana ben marta

10:00 ana pages marta urgent "Bed 4: low urine output" as page
  | marta's phone rings: "Urgent message"
marta forwards page to ben
  | ben's phone rings: "Urgent message"
ben takes page
10:01 ana corrects page to "Bed 14: low urine output"
  | ben's phone rings: "Urgent message"
10:02 marta writes on page "He is on furosemide"
  | ana's phone rings: "Urgent message"
  | ben's phone rings: "Urgent message"
ben opens page
  | ben: [page] urgent from ana for @marta: "Bed 14: low urine output" | was "Bed 4: low urine output" | Taken by you
  | ben:   from marta, forwarding to ben: "Forwarded to ben." | about "Bed 4: low urine output"
  | ben:   urgent from ana, correcting: "Bed 14: low urine output"
  | ben:   urgent from marta: "He is on furosemide"
  | ben:   buttons: forward finish
