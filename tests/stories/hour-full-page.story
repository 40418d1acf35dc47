# The 65th text does not fit. It begins a new page that quotes the old one, and has its own deadline. Done still fits.
staff ana marta

09:00 ana pages marta routinely "Bed 8: insulin infusion" as drip
  | marta's phone rings: "New message"
marta takes drip
marta loses the signal
marta writes on drip "Halve the rate" as late
  | marta's app warns: not sent yet
ana writes on drip quietly "Reading 1"
ana writes on drip quietly "Reading 2"
ana writes on drip quietly "Reading 3"
ana writes on drip quietly "Reading 4"
ana writes on drip quietly "Reading 5"
ana writes on drip quietly "Reading 6"
ana writes on drip quietly "Reading 7"
ana writes on drip quietly "Reading 8"
ana writes on drip quietly "Reading 9"
ana writes on drip quietly "Reading 10"
ana writes on drip quietly "Reading 11"
ana writes on drip quietly "Reading 12"
ana writes on drip quietly "Reading 13"
ana writes on drip quietly "Reading 14"
ana writes on drip quietly "Reading 15"
ana writes on drip quietly "Reading 16"
ana writes on drip quietly "Reading 17"
ana writes on drip quietly "Reading 18"
ana writes on drip quietly "Reading 19"
ana writes on drip quietly "Reading 20"
ana writes on drip quietly "Reading 21"
ana writes on drip quietly "Reading 22"
ana writes on drip quietly "Reading 23"
ana writes on drip quietly "Reading 24"
ana writes on drip quietly "Reading 25"
ana writes on drip quietly "Reading 26"
ana writes on drip quietly "Reading 27"
ana writes on drip quietly "Reading 28"
ana writes on drip quietly "Reading 29"
ana writes on drip quietly "Reading 30"
ana writes on drip quietly "Reading 31"
ana writes on drip quietly "Reading 32"
ana writes on drip quietly "Reading 33"
ana writes on drip quietly "Reading 34"
ana writes on drip quietly "Reading 35"
ana writes on drip quietly "Reading 36"
ana writes on drip quietly "Reading 37"
ana writes on drip quietly "Reading 38"
ana writes on drip quietly "Reading 39"
ana writes on drip quietly "Reading 40"
ana writes on drip quietly "Reading 41"
ana writes on drip quietly "Reading 42"
ana writes on drip quietly "Reading 43"
ana writes on drip quietly "Reading 44"
ana writes on drip quietly "Reading 45"
ana writes on drip quietly "Reading 46"
ana writes on drip quietly "Reading 47"
ana writes on drip quietly "Reading 48"
ana writes on drip quietly "Reading 49"
ana writes on drip quietly "Reading 50"
ana writes on drip quietly "Reading 51"
ana writes on drip quietly "Reading 52"
ana writes on drip quietly "Reading 53"
ana writes on drip quietly "Reading 54"
ana writes on drip quietly "Reading 55"
ana writes on drip quietly "Reading 56"
ana writes on drip quietly "Reading 57"
ana writes on drip quietly "Reading 58"
ana writes on drip quietly "Reading 59"
ana writes on drip quietly "Reading 60"
ana writes on drip quietly "Reading 61"
ana writes on drip quietly "Reading 62"
ana writes on drip quietly "Reading 63"
ana writes on drip quietly "Reading 64"
09:05 marta has a signal again
marta triages
  | marta: needs me: [drip] | Taken by you (your text was not sent) | 64 unread
marta sends late as a new page
  | ana's phone rings: "New message"
marta writes on drip urgent "Stop the insulin"
  | ana's phone rings: "Urgent message"
  | ana's phone rings: "Urgent message", 8 times
  | marta's phone rings: "Urgent message not answered"
09:30 marta, ana look
  | marta: urgent to ana: "Stop the insulin About the page from Ana, 2023-11-14 22:13 UTC: Bed 8: insulin infusion" | Not delivered: call | banner: call
  | marta: [drip] from ana: "Bed 8: insulin infusion" | Taken by you
  | marta:   from ana: "Reading 64"
  | marta: to ana: "Halve the rate About the page from Ana, 2023-11-14 22:13 UTC: Bed 8: insulin infusion" | Waiting for Ana
  | ana: urgent from marta: "Stop the insulin About the page from Ana, 2023-11-14 22:13 UTC: Bed 8: insulin infusion" | Waiting for you | 1 unread
  | ana: from marta: "Halve the rate About the page from Ana, 2023-11-14 22:13 UTC: Bed 8: insulin infusion" | Waiting for you | 1 unread
  | ana: [drip] to marta: "Bed 8: insulin infusion" | Taken by Marta
  | ana:   from you: "Reading 64" | Read
marta finishes drip
ana looks
  | ana: urgent from marta: "Stop the insulin About the page from Ana, 2023-11-14 22:13 UTC: Bed 8: insulin infusion" | Waiting for you | 1 unread
  | ana: from marta: "Halve the rate About the page from Ana, 2023-11-14 22:13 UTC: Bed 8: insulin infusion" | Waiting for you | 1 unread
