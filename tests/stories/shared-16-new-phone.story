# A doctor replaces her own phone. Her recent work is back, and the nurse gets no warning about it.
policy history_hours is 72
staff ana marta

10:00 ana pages marta urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
marta takes sats
10:05 marta replaces the phone
marta looks
  | marta: [sats] urgent from ana: "Bed 6: sats 88" | Taken by you
marta writes on sats "Coming"
  | ana's phone rings: "Urgent message"
ana opens sats
  | ana: [sats] urgent to marta: "Bed 6: sats 88" | Taken by Marta
  | ana:   urgent from marta: "Coming"
  | ana:   buttons: forward finish thank
