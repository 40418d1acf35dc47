# Three messages come while a doctor's app is closed. Her list puts the most pressing one first.
staff ana marta

10:00 ana texts marta "Coffee at 11?"
  | marta's phone rings: "New message"
10:05 ana pages marta urgent "Bed 6: temperature 39.4" as fever
  | marta's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message"
10:09 ana pages marta stat "Bed 2 is fitting" as fit
  | marta's phone rings: "STAT message"
marta looks
  | marta: [fit] STAT from ana: "Bed 2 is fitting" | Waiting for you | 1 unread | banner: answer
  | marta: [fever] urgent from ana: "Bed 6: temperature 39.4" | Waiting for you | 1 unread
  | marta: chat @ana, last from ana: "Coffee at 11?" | 1 unread
