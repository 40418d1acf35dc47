# A page is corrected while it is unsent, and again later. Each text stays with its heading, also for the reader of a forward.
staff ana marta ben

10:00 ana loses the signal
ana pages marta urgent "Bed 4: rash" with a photo as page
  | ana's app warns: not sent yet
ana corrects page to "Bed 14: rash" as second
  | ana's app warns: not sent yet
ana looks
  | ana: [page] urgent to marta: "Bed 14: rash" | was "Bed 4: rash" | Sending
  | ana's app warns: not sent yet
10:01 ana has a signal again
ana looks
  | marta's phone rings: "Urgent message"
  | ana: [page] urgent to marta: "Bed 14: rash" | was "Bed 4: rash" | Waiting for Marta
marta writes on page "Stop the amoxicillin"
  | ana's phone rings: "Urgent message"
10:02 ana corrects second to "Bed 24: rash"
  | marta's phone rings: "Urgent message"
marta forwards page to ben
  | ben's phone rings: "Urgent message"
ben opens page
  | ben: [page] urgent from ana for @marta: "Bed 24: rash" | was "Bed 4: rash" | was "Bed 14: rash" | Waiting for you (still with Marta)
  | ben:   [second] urgent from ana, correcting: "Bed 14: rash"
  | ben:   urgent from marta: "Stop the amoxicillin" | about "Bed 14: rash"
  | ben:   urgent from ana, correcting: "Bed 24: rash"
  | ben:   from marta, forwarding to ben: "Forwarded to ben."
  | ben:   buttons: take cant forward finish
