# The operator deactivates a doctor who has left. Her phone stops at once, and a sender is told.
policy history_hours is 72
staff ana marta

10:00 ana texts marta "Good luck in the new job"
  | marta's phone rings: "New message"
operator deactivates marta
marta keeps the app open
10:01 marta looks
  | marta: the app is closed (removed)
ana pages marta urgent "Bed 6: sats 88" as sats
ana looks
  | ana: [sats] urgent to marta: "Bed 6: sats 88" | Not delivered: call | banner: call
