# A nurse signs in on a ward phone, and her first page rings there.
policy history_hours is 72
policy shift_hours is 13
staff marta
staff ana without phones

07:00 ana signs in on a shared phone
07:05 marta pages ana urgent "Bed 2: bloods before the round, please" as bloods
  | ana's phone rings: "Urgent message"
ana looks
  | ana: [bloods] urgent from marta: "Bed 2: bloods before the round, please" | Waiting for you | 1 unread
