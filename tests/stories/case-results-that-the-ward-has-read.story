# While Maya is off, her ward gets results and pages. At her next sign-in, only what nobody has dealt with waits for her.
# An opening finishes a system's urgent result, but not a person's page. Nothing changes for a colleague on shift.
policy history_hours is 72
policy shift_hours is 13
staff omar lena kim
staff maya without phones
system lab
maya signs in on a shared phone
team #ward of maya, lena, kim

07:00 lab reports to #ward urgent "Bed 1: K 5.9" as early
  | kim's phone rings: "Urgent message"
  | lena's phone rings: "Urgent message"
  | maya's phone rings: "Urgent message"
maya looks
  | maya: [early] urgent from lab for #ward: "Bed 1: K 5.9" | Waiting for #ward | 1 unread
maya signs out anyway
lena opens early
  | lena: [early] urgent from lab for #ward: "Bed 1: K 5.9" | Done
  | lena:   buttons: take forward
kim looks
  | kim: [early] urgent from lab for #ward: "Bed 1: K 5.9" | Waiting for #ward | 1 unread
08:00 lab reports to #ward urgent "Bed 2: Hb 71" as opened
  | kim's phone rings: "Urgent message"
  | lena's phone rings: "Urgent message"
lena opens opened
  | lena: [opened] urgent from lab for #ward: "Bed 2: Hb 71" | Done
  | lena:   buttons: take forward
lab reports to #ward stat "Bed 3: K 7.0" as finished
  | kim's phone rings: "STAT message"
  | lena's phone rings: "STAT message"
lena takes finished
lena finishes finished
omar pages #ward urgent "Bed 4 needs turning" as taken
  | kim's phone rings: "Urgent message"
  | lena's phone rings: "Urgent message"
lena takes taken
lena writes on taken "On my way"
  | omar's phone rings: "Urgent message"
omar pages #ward routinely "Bed 5: weight, please" as glanced
  | kim's phone rings: "Urgent message"
  | lena's phone rings: "New message"
lena opens glanced
  | lena: [glanced] from omar for #ward: "Bed 5: weight, please" | Waiting for #ward
  | lena:   buttons: take cant forward finish hide
lab reports to #ward urgent "Bed 6: Na 121" as unopened
  | kim's phone rings: "Urgent message"
  | lena's phone rings: "Urgent message"
12:00 maya signs in on a shared phone
maya looks
  | maya: [unopened] urgent from lab for #ward: "Bed 6: Na 121" | Waiting for #ward | 1 unread
  | maya: [glanced] from omar for #ward: "Bed 5: weight, please" | Waiting for #ward | 1 unread
maya opens taken
  | maya: [taken] urgent from omar for #ward: "Bed 4 needs turning" | Taken by Lena
  | maya:   from lena: "On my way"
  | maya:   buttons: take forward
omar opens the details of taken
  | omar: Kim | Sent
  | omar: Lena | Read
  | omar: Maya | Delivered
