# Three nurses open a monitor's alarm. Its end concerns neither Joy, who has declined it, nor Nina, who has left it to Ana.
staff ana joy nina
team #ward of ana joy nina
system monitor

10:00:00 monitor reports to #ward stat "Bed 4: HR 38" with key hr as pulse
  | ana's phone rings: "STAT message"
  | joy's phone rings: "STAT message"
  | nina's phone rings: "STAT message"
joy declines pulse
nina opens pulse
  | nina: [pulse] STAT from monitor for #ward: "Bed 4: HR 38" | Waiting for #ward | banner: answer
  | nina:   buttons: take cant forward finish
ana takes pulse
10:01 monitor cancels pulse
ana, joy, nina look
  | ana: [pulse] STAT from monitor for #ward: "Bed 4: HR 38" | Withdrawn | banner: changed
  | joy: nothing is waiting
  | nina: nothing is waiting
