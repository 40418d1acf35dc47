# The doctor asks back before she decides. Each turn rings the other side, and all of it stays on one page.
staff ana marta
role %medicine held by marta

15:00 ana pages %medicine "Bed 5: give the evening ramipril?" as ramipril
  | marta's phone rings: "New message"
15:02 marta writes on ramipril "What is the pressure now?"
  | ana's phone rings: "New message"
15:04 ana writes on ramipril "98 over 60"
  | marta's phone rings: "New message"
15:06 marta writes on ramipril "Hold it tonight"
  | ana's phone rings: "New message"
ana opens ramipril
  | ana: [ramipril] to %medicine: "Bed 5: give the evening ramipril?" | Answered by Marta
  | ana:   from marta: "What is the pressure now?"
  | ana:   from you: "98 over 60" | Read
  | ana:   from marta: "Hold it tonight"
  | ana:   buttons: forward finish thank
