# The next nurse has read the order for the wrong bed. The correction rings her, and she gets the new order.
staff ana joy marta
role %medicine held by marta

06:50 ana pages %medicine "Bed 4 insulin" as page
  | marta's phone rings: "New message"
06:51 ana adds joy to page
  | joy's phone rings: "New message"
06:53 marta finishes page with "Give 10 units"
  | ana's phone rings: "New message"
  | joy's phone rings: "New message"
06:54 joy opens page
  | joy: [page] from ana for %medicine: "Bed 4 insulin" | Done
  | joy:   from ana, forwarding to joy: "Forwarded to Joy."
  | joy:   from marta: "Give 10 units"
  | joy:   buttons: forward finish thank
06:55 ana corrects page to "Bed 14 insulin"
  | joy's phone rings: "New message"
  | marta's phone rings: "Urgent message"
06:57 marta finishes page with "Give 4 units"
  | ana's phone rings: "New message"
  | joy's phone rings: "New message"
06:58 joy looks
  | joy: [page] from ana for %medicine: "Bed 14 insulin" | was "Bed 4 insulin" | Done | 2 unread
  | joy:   from marta: "Give 4 units"
