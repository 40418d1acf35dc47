# Marta finishes the wrong patient's page, and recalls her answer. That page waits for her again, and the other is untouched.
staff ana marta

02:00 ana pages marta routinely "Bed 5: glucose 22" as glucose
  | marta's phone rings: "New message"
ana pages marta routinely "Bed 12 cannot sleep" as sleep
02:01 marta finishes glucose with "Zopiclone ordered" as wrong
  | ana's phone rings: "New message"
02:02 marta withdraws wrong
  | ana's phone rings: "New message"
marta finishes sleep with "Zopiclone ordered"
  | ana's phone rings: "New message"
02:04 ana, marta triage
  | ana: needs me: [sleep] | Done | 1 unread
  | ana: waiting: [glucose] | Waiting for Marta
  | marta: needs me: [glucose] | Waiting for you
  | marta: waiting: [sleep] | Done (Not seen yet)
