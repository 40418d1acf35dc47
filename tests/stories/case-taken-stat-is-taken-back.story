# Marta recalls the forward of a STAT that Ben has taken, and does nothing more. Ana is told to call.
staff ana marta ben

10:00 ana pages marta stat "Bed 4 is bleeding" as bleed
marta forwards bleed to ben as wrong
ben takes bleed
10:01 marta withdraws wrong
10:02 ana triages
10:03:30 ana triages
marta takes bleed
ana triages
