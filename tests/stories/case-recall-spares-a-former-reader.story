# Ana was added by mistake, and that was withdrawn. The recall of a later text neither rings her nor leaves a trace on her phone.
staff ana omar priya tom

02:00 priya pages omar urgent "Bed 4: chest pain" as pain
  | omar's phone rings: "Urgent message"
omar takes pain
priya adds ana to pain "Please watch bed 4" as mistake
  | ana's phone rings: "Urgent message"
  | omar's phone rings: "New message"
priya withdraws mistake
  | omar's phone rings: "New message"
ana looks
  | ana: nothing is waiting
02:01 omar forwards pain to tom "Yours, I think" as note
  | priya's phone rings: "New message"
  | tom's phone rings: "Urgent message"
omar withdraws note
  | priya's phone rings: "New message"
ana opens pain
  | ana: [pain] urgent from priya for @omar | Withdrawn | caution: Withdrawn by Priya, who passed it on
