# The nurse types her thanks, which words cannot tell from a question. It rings once, and raises no alarm when the doctor goes home.
staff ana marta tom
role %medicine held by marta

09:00 ana pages %medicine "Bed 12 cannot sleep" as sleep
  | marta's phone rings: "New message"
09:01 marta writes on sleep "Zopiclone ordered"
  | ana's phone rings: "New message"
09:02 ana writes on sleep "Thanks!"
  | marta's phone rings: "New message"
09:03 marta opens sleep
  | marta: [sleep] from ana for %medicine: "Bed 12 cannot sleep" | Waiting for you
  | marta:   from you: "Zopiclone ordered" | Read
  | marta:   from ana: "Thanks!"
  | marta:   buttons: take cant forward finish
09:30 operator gives %medicine to tom
  | marta's phone rings: "Your role has changed"
  | tom's phone rings: "Your role has changed"
marta goes off duty
ana, tom look
  | ana: [sleep] to %medicine: "Bed 12 cannot sleep" | Waiting for Marta (Marta has gone)
  | ana:   from you: "Thanks!" | Read
  | tom: chat @wardpost, last from wardpost: notice "role" about %medicine | 1 unread
21:05 ana, marta look
  | ana: nothing is waiting
  | marta: chat @wardpost, last from wardpost: notice "role-ended" about %medicine | 1 unread
