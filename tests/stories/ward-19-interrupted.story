# A doctor is interrupted in mid-sentence, and her phone restarts. The draft is still on its own page, and on no other.
staff ana marta
role %medicine held by marta

10:00 ana pages %medicine "Bed 1: how much furosemide?" as bed1
  | marta's phone rings: "New message"
10:02 ana pages %medicine "Bed 2: may he go home?" as bed2
  | marta's phone rings: "New message"
marta begins to write on bed1 "Give 40 if the"
marta loses power
10:10 marta opens bed2
  | marta: [bed2] from ana for %medicine: "Bed 2: may he go home?" | Waiting for you
  | marta:   buttons: take cant forward finish
marta writes on bed2 "Yes"
  | ana's phone rings: "New message"
marta opens bed1
  | marta: [bed1] from ana for %medicine: "Bed 1: how much furosemide?" | Waiting for you
  | marta:   buttons: take cant forward finish
  | marta:   draft: "Give 40 if the"
