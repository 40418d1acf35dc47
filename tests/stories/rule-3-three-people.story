# The nurse adds a colleague, and the doctor's answer rings both. One of them opening it is enough.
staff ana nina marta

09:00 ana pages marta urgent "Bed 5: new atrial fibrillation" as af
  | marta's phone rings: "Urgent message"
ana adds nina to af
  | nina's phone rings: "Urgent message"
09:01 nina opens af
  | nina: [af] urgent from ana for @marta: "Bed 5: new atrial fibrillation" | Waiting for Marta
  | nina:   from ana, forwarding to nina: "Forwarded to nina."
  | nina:   buttons: forward finish
marta finishes af with "Bisoprolol 2.5 mg"
  | ana's phone rings: "Urgent message"
  | nina's phone rings: "Urgent message"
09:02 nina thanks for af
ana, nina, marta look
  | ana: [af] urgent to marta: "Bed 5: new atrial fibrillation" | Done | 1 unread
  | nina: nothing is waiting
  | marta: nothing is waiting
