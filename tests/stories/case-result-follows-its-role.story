# An unopened result follows its role to a third doctor, although the second one's phone is locked.
staff omar priya dee
system lab
role %cardio held by omar

08:00 lab reports to %cardio urgent "Bed 9: troponin 412" as troponin
  | omar's phone rings: "Urgent message"
operator locks priya
operator gives %cardio to priya
  | omar's phone rings: "Urgent message"
08:01 operator gives %cardio to dee
  | dee's phone rings: "Urgent message"
dee looks
  | dee: [troponin] urgent from lab for %cardio: "Bed 9: troponin 412" | Waiting for you | 1 unread
  | dee: chat @wardpost, last from wardpost: notice "role" about %cardio | 1 unread
