# A doctor answers while the nurse has no signal. The role changes hands, and she follows up before she has caught up.
staff ana marta tom
role %medicine held by marta

06:57 ana pages %medicine urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
marta takes sats
ana looks
  | ana: [sats] urgent to %medicine: "Bed 6: sats 88" | Taken by Marta
ana loses the signal
06:58 marta finishes sats with "Gave 40 mg furosemide"
07:00 operator gives %medicine to tom
  | marta's phone rings: "Your role has changed"
  | tom's phone rings: "Your role has changed"
07:01 ana writes on sats "Now 84"
  | ana's app warns: not sent yet
ana has a signal again
  | ana's phone rings: "Urgent message"
ana looks
  | tom's phone rings: "Urgent message"
  | ana: [sats] urgent to %medicine: "Bed 6: sats 88" | Waiting for Tom (Not seen yet) | 1 unread
  | ana:   urgent from you: "Now 84" | Written before you saw: Gave 40 mg furosemide | Sent
tom opens sats
  | tom: [sats] urgent from ana for %medicine: "Bed 6: sats 88" | Waiting for you (Not seen yet)
  | tom:   urgent from marta: "Gave 40 mg furosemide"
  | tom:   urgent from ana: "Now 84" | Written before Ana saw: Gave 40 mg furosemide
  | tom:   buttons: take cant forward finish
