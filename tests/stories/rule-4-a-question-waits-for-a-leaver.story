# Marta has seen Ana's last text and has gone home. That text may be a thanks, so nothing rings, but Ana's row says so.
staff ana marta tom
role %medicine held by marta

06:30 ana pages %medicine "Bed 3: INR 4.8. Warfarin?" as warfarin
  | marta's phone rings: "New message"
06:32 marta writes on warfarin "Any bleeding?"
  | ana's phone rings: "New message"
06:35 ana writes on warfarin "Yes, from the gums"
  | marta's phone rings: "New message"
06:40 marta opens warfarin
  | marta: [warfarin] from ana for %medicine: "Bed 3: INR 4.8. Warfarin?" | Waiting for you
  | marta:   from you: "Any bleeding?" | Read
  | marta:   from ana: "Yes, from the gums"
  | marta:   buttons: take cant forward finish
07:00 operator gives %medicine to tom
  | marta's phone rings: "Your role has changed"
  | tom's phone rings: "Your role has changed"
marta goes off duty
07:10 ana, tom triage
  | ana: waiting: [warfarin] | Waiting for Marta (Marta has gone)
