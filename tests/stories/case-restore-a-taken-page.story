# A taken page is no longer tracked after a restore. What was written in a dead spot is refused aloud, and goes as a new page.
staff ana marta
operator makes a backup

02:10 ana pages marta urgent "Bed 4: potassium 6.1" as potassium
marta takes potassium
ana looks
marta loses the signal
marta finishes potassium with "Give calcium" as order
operator restores the cluster
marta keeps the app open
marta has a signal again
marta opens potassium
marta sends order as a new page
marta finishes potassium
ana writes on potassium "Repeat is 6.4"
ana, marta look
