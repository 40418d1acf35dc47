# A doctor also signs in on a ward computer. Both ring, a Take on one silences the other, and her own phone goes on
# after the sign-out.
policy history_hours is 72
policy shift_hours is 13
staff ana marta
marta/ward signs in on a shared phone
  | marta's phone rings: "New message"

10:00:00 ana pages marta stat "Bed 3 unresponsive" as collapse
  | marta's phone rings: "STAT message"
  | marta/ward's phone rings: "STAT message"
marta looks
  | marta: [collapse] STAT from ana: "Bed 3 unresponsive" | Waiting for you | 1 unread | banner: answer
  | marta: chat @wardpost, last from wardpost: "Automatic notice: you have signed in on a shared device (shared). It can read your messages of the last 72 hours. If that was not you, call the help desk now." | 1 unread
marta/ward takes collapse
10:02 marta/ward signs out
  | marta/ward: is warned: [collapse] STAT from ana: "Bed 3 unresponsive" | Taken by you
ana writes on collapse "She is breathing"
  | marta's phone rings: "Urgent message"
