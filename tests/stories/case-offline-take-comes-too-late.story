# Marta takes the page without a signal, and Ana asks Ben instead. The late Take does not open the page again. Marta is shown that it came too late.
staff ana marta ben

09:00 ana pages marta urgent "Bed 9: fall" as fall
  | marta's phone rings: "Urgent message"
marta opens fall
  | marta: [fall] urgent from ana: "Bed 9: fall" | Waiting for you
  | marta:   buttons: take cant forward finish
marta loses the signal
marta takes fall
  | marta's app warns: not sent yet
09:01 ana forwards fall to ben
  | ben's phone rings: "Urgent message"
ben finishes fall
09:02 marta has a signal again
ana, marta look
  | ana: nothing is waiting
  | marta: [fall] urgent from ana: "Bed 9: fall" | Done (your Take came too late)
