# Marta has a correction as a reader of the earlier result, and then takes the role that it is for.
# Her phone has the text, so the correction has arrived, and does not go to the fallback.
staff marta omar desk
system lab
role %renal held by marta
role %cardio held by omar
fallback is desk

04:00:00 lab reports to %renal urgent "Potassium 6.1" with key k as first
  | marta's phone rings: "Urgent message"
omar loses the signal
marta keeps the app open
04:01:00 lab reports to %cardio urgent "Potassium 6.8" with key k as second
  | marta's open app announces a message: urgent, 2 times
marta looks
  | marta: [second] urgent from lab for %cardio: "Potassium 6.8" | Waiting for you | 1 unread
  | marta: [first] urgent from lab for %renal: "Potassium 6.1" | Corrected | 1 unread
04:02:00 operator gives %cardio to marta
  | marta's open app announces a message: urgent
marta looks
  | marta: [second] urgent from lab for %cardio: "Potassium 6.8" | Waiting for you | 1 unread
  | marta: [first] urgent from lab for %renal: "Potassium 6.1" | Corrected | 1 unread
  | marta: chat @wardpost, last from wardpost: notice "role" about %cardio | 1 unread
04:12:00 marta looks
  | marta: [second] urgent from lab for %cardio: "Potassium 6.8" | Waiting for you | 1 unread
  | marta: [first] urgent from lab for %renal: "Potassium 6.1" | Corrected | 1 unread
  | marta: chat @wardpost, last from wardpost: notice "role" about %cardio | 1 unread
desk looks
  | desk: nothing is waiting
