# A surgeon is away for 20 minutes, and names a cover. A sender sees that beforehand, and it ends by itself.
staff ana sam tom

12:00 sam goes off duty until 12:20 covered by tom
12:05 ana looks up sam
  | ana: sam is off duty, covered by tom
ana texts sam "No hurry: bed 11 asks about the stitches"
12:19 time passes
  | sam's phone rings: "New message"
12:21 ana looks up sam
  | ana: no warning that sam is off duty
