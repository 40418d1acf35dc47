# A nurse sends a page without a signal, and puts the phone in her pocket. The signal returns a minute later.
known fault: The page should leave when the signal returns, or Ana should be warned. It waits until she opens the app.
staff ana marta

10:00 ana loses the signal
ana pages marta urgent "Bed 7 is back from X-ray, and short of breath" as breath
ana looks
  | ana: [breath] urgent to marta: "Bed 7 is back from X-ray, and short of breath" | Sending
10:01 ana has a signal again
10:12 marta looks
  | marta: nothing is waiting
ana looks
  | marta's phone rings: "Urgent message"
  | ana: [breath] urgent to marta: "Bed 7 is back from X-ray, and short of breath" | Waiting for Marta
marta looks
  | marta: [breath] urgent from ana: "Bed 7 is back from X-ray, and short of breath" | Waiting for you | 1 unread
