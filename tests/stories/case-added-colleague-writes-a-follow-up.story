# An added nurse's Urgent text has a deadline, like the sender's, and she is the one who is warned.
staff ana nina marta

09:00 ana pages marta urgent "Bed 5: BP 90/60" as bp
marta takes bp
ana adds nina to bp
09:01 nina writes on bp urgent "BP now 70"
09:12 nina looks
