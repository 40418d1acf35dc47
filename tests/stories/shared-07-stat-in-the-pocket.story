# A STAT rings a shared phone in a pocket until it is taken. The notification has no patient's data.
policy history_hours is 72
policy shift_hours is 13
staff marta
staff ana without phones
ana signs in on a shared phone

12:00:00 marta pages ana stat "Bed 3: bring the crash trolley" as trolley
  | ana's phone rings: "STAT message"
  | ana's phone rings: "STAT message"
12:00:45 ana takes trolley
12:03 marta looks
  | marta: [trolley] STAT to ana: "Bed 3: bring the crash trolley" | Taken by Ana
