# Marta answers two urgent pages without taking them. Thanks cannot tell an order from a refusal, so only the page that Ana ends stops.
staff ana marta tom
cover of marta is tom

02:00 ana pages marta urgent "Bed 3: BP 85" as pressure
  | marta's phone rings: "Urgent message"
02:00:20 ana pages marta urgent "Bed 6: sats 88" as sats
  | marta's phone rings: "Urgent message"
02:01 marta writes on pressure "Give 500 ml"
  | ana's phone rings: "Urgent message"
marta writes on sats "In theatre, cannot come"
  | ana's phone rings: "Urgent message"
02:02 ana finishes pressure
ana thanks for sats
  | ana's phone rings: "Urgent message not answered"
  | marta's phone rings: "Urgent message", 3 times
  | tom's phone rings: "Urgent message"
02:11 ana, tom triage
  | ana: needs me: [sats] | Answered by Marta, not taken: call | banner: call | red
  | tom: needs me: [sats] | Waiting for you | 2 unread
