# A page and its follow-up pass to the day doctor before the night doctor's phone has fetched them. He reads both in
# time.
staff maya noor ben
role %medicine held by noor

06:55 maya pages %medicine urgent "Bed 4: short of breath" as breath
  | noor's phone rings: "Urgent message"
maya writes on breath "I meant bed 14"
  | noor's phone rings: "Urgent message"
  | noor's phone rings: "Urgent message"
07:00 operator gives %medicine to ben
  | ben's phone rings: "Urgent message"
  | noor's phone rings: "Urgent message"
07:01 ben takes breath
07:07 maya looks
  | maya: [breath] urgent to %medicine: "Bed 4: short of breath" | Taken by Ben
  | maya:   urgent from you: "I meant bed 14" | Sent (read by Ben)
