# A nurse's battery dies, and she signs in on a second phone. Later somebody charges the first.
known fault: After the second sign-in, the first phone should neither ring for Ana nor show her messages.
policy history_hours is 72
policy shift_hours is 13
staff marta
staff ana without phones
ana signs in on a shared phone

11:00 ana pages marta urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
ana loses power
11:02 ana/second signs in on a shared phone
ana/second looks
  | ana/second: [sats] urgent to marta: "Bed 6: sats 88" | Waiting for Marta
  | ana/second: chat @wardpost, last from wardpost: "Automatic notice: you have signed in on a shared device (shared-2). It can read your messages of the last 72 hours. If that was not you, call the help desk now." | 1 unread
  | marta's phone rings: "Urgent message"
11:05 ana looks
  | ana's phone rings: "New message"
  | ana: [sats] urgent to marta: "Bed 6: sats 88" | Waiting for Marta
  | ana: chat @wardpost, last from wardpost: "Automatic notice: you have signed in on a shared device (shared-2). It can read your messages of the last 72 hours. If that was not you, call the help desk now." | 1 unread
marta writes on sats "Coming"
  | ana's phone rings: "Urgent message"
  | ana/second's phone rings: "Urgent message"
