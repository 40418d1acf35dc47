# The doctor's answer comes after the nurse has gone off duty, and has named Joy as her cover.
staff ana joy marta
role %medicine held by marta

19:20 ana pages %medicine "Bed 5: INR 4.8. Warfarin tonight?" as warfarin
  | marta's phone rings: "New message"
19:30 ana goes off duty covered by joy
19:40 marta opens warfarin
  | marta: [warfarin] from ana for %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Waiting for you
  | marta:   buttons: take cant forward finish
  | marta:   a reply goes to ana (off duty)
marta writes on warfarin "Hold warfarin"
  | ana's phone rings: "New message"
marta finishes warfarin
19:55 marta, joy look
  | marta: [warfarin] from ana for %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Ana has gone: choose somebody (Not seen yet)
  | joy: nothing is waiting
