# "Anaphylaxis to penicillin!" is unseen when its page is corrected. It stays on the row, and keeps its deadline.
staff ana marta

10:00 ana pages marta routinely "Bed 4: needs an antibiotic" as page
  | marta's phone rings: "New message"
marta takes page
10:01 ana writes on page urgent "Anaphylaxis to penicillin!"
  | marta's phone rings: "Urgent message"
10:05 ana corrects page to "Bed 14: needs an antibiotic"
  | marta's phone rings: "Urgent message"
ana, marta look
  | ana: [page] to marta: "Bed 14: needs an antibiotic" | was "Bed 4: needs an antibiotic" | Marta has not seen the correction
  | ana:   urgent from you: "Anaphylaxis to penicillin!" | about "Bed 4: needs an antibiotic" | Sent
  | marta: [page] from ana: "Bed 14: needs an antibiotic" | was "Bed 4: needs an antibiotic" | Taken by you | 2 unread | banner: correction
  | marta:   urgent from ana: "Anaphylaxis to penicillin!" | about "Bed 4: needs an antibiotic"
  | ana's phone rings: "Urgent message not answered"
10:12 ana looks
  | ana: [page] to marta: "Bed 14: needs an antibiotic" | was "Bed 4: needs an antibiotic" | Marta has not seen the correction (Not seen by Marta: call) | banner: call
  | ana:   urgent from you: "Anaphylaxis to penicillin!" | about "Bed 4: needs an antibiotic" | Delivered
marta opens page
  | marta: [page] from ana: "Bed 14: needs an antibiotic" | was "Bed 4: needs an antibiotic" | Taken by you
  | marta:   urgent from ana: "Anaphylaxis to penicillin!" | about "Bed 4: needs an antibiotic"
  | marta:   from ana, correcting: "Bed 14: needs an antibiotic"
  | marta:   buttons: forward finish
marta finishes page with "Give clindamycin"
  | ana's phone rings: "New message"
ana looks
  | ana: [page] to marta: "Bed 14: needs an antibiotic" | was "Bed 4: needs an antibiotic" | Done | 1 unread
  | ana:   urgent from you: "Anaphylaxis to penicillin!" | about "Bed 4: needs an antibiotic" | Read
  | ana:   from marta: "Give clindamycin"
