# The doctor on call is off duty, but still holds her role. Its urgent result stays on her phone.
staff marta desk
system lab
fallback is desk
role %cardio held by marta
marta goes off duty

18:00 lab reports to %cardio urgent "Bed 9: troponin 412" as troponin
  | marta's phone rings: "Urgent message"
marta looks
  | marta: [troponin] urgent from lab for %cardio: "Bed 9: troponin 412" | Waiting for you | 1 unread
18:11 desk looks
  | desk: nothing is waiting
