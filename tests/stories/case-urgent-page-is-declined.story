# Marta cannot come, so her cover is asked at once, and her phone does not ring again.
staff ana marta tom
cover of marta is tom

03:00 ana pages marta urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
marta declines sats
  | ana's phone rings: "Urgent message"
  | tom's phone rings: "Urgent message"
  | tom's phone rings: "Urgent message"
03:04 tom takes sats
ana looks
  | ana: [sats] urgent to marta: "Bed 6: sats 88" | Taken by Tom | 1 unread
  | ana:   urgent from marta: "I can't take this page."
