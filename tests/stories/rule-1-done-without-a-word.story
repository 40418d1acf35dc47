# Nobody has written an answer, so the doctor's Done finishes the nurse's part too, and rings nobody.
staff ana marta
role %medicine held by marta

09:00 ana pages %medicine "Bed 2 needs a new drug chart" as chart
  | marta's phone rings: "New message"
09:01 marta finishes chart
ana, marta look
  | ana: nothing is waiting
  | marta: nothing is waiting
ana opens chart
  | ana: [chart] to %medicine: "Bed 2 needs a new drug chart" | Done
  | ana:   buttons: forward reopen
