# Two members take a team's STAT. The headline names both.
staff ana marta ben
team #icu of marta, ben

03:00 ana pages #icu stat "Bed 3 unresponsive" as collapse
  | ben's phone rings: "STAT message"
  | marta's phone rings: "STAT message"
marta takes collapse
03:00:15 ben takes collapse
03:01 ana, ben look
  | ana: [collapse] STAT to #icu: "Bed 3 unresponsive" | Taken by Marta and Ben
  | ben: [collapse] STAT from ana for #icu: "Bed 3 unresponsive" | Taken by Marta and you
