# A nurse tries to sign out in a dead spot. She is told that a message has not left, and it leaves first.
policy history_hours is 72
policy shift_hours is 13
staff marta
staff ana without phones
ana signs in on a shared phone

19:25 ana loses the signal
ana texts marta "Bed 5 refused the warfarin"
ana signs out
  | ana: still signed in, with 1 unsent and 0 unreported
ana has a signal again
ana signs out
  | marta's phone rings: "New message"
marta looks
  | marta: chat @ana, last from ana: "Bed 5 refused the warfarin" | 1 unread
