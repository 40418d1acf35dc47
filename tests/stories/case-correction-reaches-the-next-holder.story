# A corrected page follows its role. The next holder reads the present heading, and the earlier question under the old one.
staff ana marta ben
role %medicine held by marta

06:50 ana pages %medicine "Bed 4: glucose 22" as page
  | marta's phone rings: "New message"
ana writes on page "Shall I give 6 units?"
ana corrects page to "Bed 14: glucose 22"
  | marta's phone rings: "New message"
07:00 marta hands the role %medicine to ben
  | ben's phone rings: "Pages handed over to you"
ben opens page
  | ben: [page] from ana for %medicine: "Bed 14: glucose 22" | was "Bed 4: glucose 22" | Waiting for you
  | ben:   from ana: "Shall I give 6 units?" | about "Bed 4: glucose 22"
  | ben:   from ana, correcting: "Bed 14: glucose 22"
  | ben:   buttons: take cant forward finish
