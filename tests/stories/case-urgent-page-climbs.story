# Marta glances at an urgent page and falls asleep. Her cover gets it with its correction, and the desk never does.
staff ana marta tom desk
last resort is desk
cover of marta is tom

03:00 ana pages marta urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
ana writes on sats "I meant bed 16"
  | marta's phone rings: "Urgent message"
marta opens sats
  | marta: [sats] urgent from ana: "Bed 6: sats 88" | Waiting for you
  | marta:   urgent from ana: "I meant bed 16"
  | marta:   buttons: take cant forward finish
  | ana's phone rings: "Urgent message not answered", 2 times
  | marta's phone rings: "Urgent message", 3 times
  | tom's phone rings: "Urgent message"
03:11 tom opens sats
  | tom: [sats] urgent from ana as cover for @marta: "Bed 6: sats 88" | Waiting for you
  | tom:   from ana: "I meant bed 16"
  | tom:   buttons: take cant forward finish
tom finishes sats
03:25 ana, desk look
  | ana: nothing is waiting
  | desk: nothing is waiting
