# A doctor takes a request, and answers it with a thumbs-up.
known fault: A thumbs-up should be a whole answer. It needs a Take first, and leaves the page on both lists.
staff ana marta
role %medicine held by marta

14:00 ana pages %medicine "Bed 3: may I remove the cannula?" as cannula
  | marta's phone rings: "New message"
14:02 marta takes cannula
marta likes cannula
ana, marta look
  | ana: [cannula] to %medicine: "Bed 3: may I remove the cannula?" | Taken by Marta | thumbs-up from marta
  | marta: [cannula] from ana for %medicine: "Bed 3: may I remove the cannula?" | Taken by you | thumbs-up from marta
