# A nurse works beyond the end of her session, here one hour, with the phone in her pocket.
known fault: Ana's phone should warn her before the end, and let her extend the session. It just stops ringing.
policy history_hours is 72
policy shift_hours is 1
staff marta
staff ana without phones

19:00 ana signs in on a shared phone
20:02 marta pages ana urgent "Bed 2: please repeat the ECG" as ecg
marta, ana look
  | marta: [ecg] urgent to ana: "Bed 2: please repeat the ECG" | Ana has gone: choose somebody | banner: call
  | ana: the app is closed (removed)
ana/again signs in on a shared phone
ana/again looks
  | ana/again: [ecg] urgent from marta: "Bed 2: please repeat the ECG" | Waiting for you | 1 unread
