# A nurse pages the doctor on call, and adds the next nurse. The role changes hands, and the next nurse taps Done.
known fault: No doctor has opened the page, so Ana should read "No answer: call", and not "Done".
staff ana nina omar priya
role %medicine held by omar

10:00 ana pages %medicine urgent "Bed 4 is dizzy" as dizzy
  | omar's phone rings: "Urgent message"
operator gives %medicine to priya
  | omar's phone rings: "Urgent message"
  | priya's phone rings: "Urgent message"
ana adds nina to dizzy "Yours tonight"
  | nina's phone rings: "Urgent message"
  | omar's phone rings: "Urgent message"
  | priya's phone rings: "Urgent message"
nina finishes dizzy
  | ana's phone rings: "Urgent message not answered"
  | nina's phone rings: "Urgent message not answered"
10:11 ana opens dizzy
  | ana: [dizzy] urgent to %medicine: "Bed 4 is dizzy" | Done
  | ana:   from you, forwarding to nina: "Yours tonight" | Delivered (1 of 3)
  | ana:   buttons: forward reopen
