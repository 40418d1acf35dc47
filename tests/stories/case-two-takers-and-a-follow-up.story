# Two pharmacists have taken the page. The follow-up is not seen until both have opened it.
staff ana pia raj
team #pharmacy of pia raj

09:00 ana pages #pharmacy urgent "Bed 2: vancomycin, please" as vanc
pia takes vanc
raj takes vanc
09:01 ana writes on vanc "Make that 1 g"
pia finishes vanc
09:02 ana, raj look
