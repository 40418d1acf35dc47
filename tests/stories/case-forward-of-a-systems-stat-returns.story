# Priya hands the laboratory's STAT to Tom, who sleeps. She reads that he has not taken over.
policy stat_deadline_s is 45
staff priya tom
system lab

02:00 lab reports to priya stat "Potassium 7.1" as potassium
  | priya's phone rings: "STAT message"
02:00:30 priya hands potassium over to tom "Bed 2 is yours"
  | priya's phone rings: "STAT message"
  | tom's phone rings: "STAT message"
  | tom's phone rings: "Urgent message"
  | priya's phone rings: "An urgent page has come back to you"
  | priya's phone rings: "STAT message"
  | tom's phone rings: "STAT message"
02:01:22 priya triages
  | priya: needs me: [potassium] | Tom has not taken over (call) | banner: answer | red
