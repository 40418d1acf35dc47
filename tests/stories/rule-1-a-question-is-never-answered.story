# Marta opens the reply to her question, and writes nothing more. The page ends after 12 hours, but does not read "Done".
staff ana marta

06:30 ana pages marta routinely "Bed 3: INR 4.8. Warfarin?" as warfarin
  | marta's phone rings: "New message"
06:32 marta writes on warfarin "Any bleeding?"
  | ana's phone rings: "New message"
06:35 ana writes on warfarin "Yes, from the gums"
  | marta's phone rings: "New message"
06:40 marta opens warfarin
  | marta: [warfarin] from ana: "Bed 3: INR 4.8. Warfarin?" | Waiting for you
  | marta:   from you: "Any bleeding?" | Read
  | marta:   from ana: "Yes, from the gums"
  | marta:   buttons: take cant forward finish
19:30 ana opens warfarin
  | ana: [warfarin] to marta: "Bed 3: INR 4.8. Warfarin?" | Closed, no reply from Marta
  | ana:   from marta: "Any bleeding?"
  | ana:   from you: "Yes, from the gums" | Read
  | ana:   buttons: forward reopen
