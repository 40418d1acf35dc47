# A nurse sends a page without a signal, and keeps the app open. The page leaves by itself, and arrives once.
staff ana marta

10:00 ana keeps the app open
ana loses the signal
ana pages marta urgent "Bed 7 is back from X-ray, and short of breath" as breath
ana looks
  | ana: [breath] urgent to marta: "Bed 7 is back from X-ray, and short of breath" | Sending
10:01 ana has a signal again
  | marta's phone rings: "Urgent message"
marta, ana look
  | marta: [breath] urgent from ana: "Bed 7 is back from X-ray, and short of breath" | Waiting for you | 1 unread
  | ana: [breath] urgent to marta: "Bed 7 is back from X-ray, and short of breath" | Waiting for Marta
