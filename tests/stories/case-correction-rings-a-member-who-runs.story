# Sam has read the STAT and runs, although Ben has taken it. The correction rings both, and lets Kim sleep.
staff ana ben sam kim
team #arrest of ben, sam, kim

10:00 ana pages #arrest stat "Bed 4: arrest" as call
sam opens call
ben takes call
10:01 ana corrects call to "Bed 14: arrest"
sam looks
