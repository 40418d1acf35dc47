# A team's unanswered urgent page is raised again, and a colleague to whom it is then forwarded can take it.
staff ana joy kim ben
team #pharmacy of joy, kim
operator makes a backup

02:10 ana pages #pharmacy urgent "Bed 4 needs calcium" as calcium
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
operator restores the cluster
ana looks
  | joy's phone rings: "Urgent message"
  | kim's phone rings: "Urgent message"
  | ana: [calcium] urgent to #pharmacy: "Bed 4 needs calcium" | Waiting for #pharmacy | Sent again
joy forwards calcium to ben
  | ben's phone rings: "Urgent message"
ben takes calcium
02:30 ana, joy, kim, ben look
  | ana: [calcium] urgent to #pharmacy: "Bed 4 needs calcium" | Taken by Ben | Sent again
  | joy: nothing is waiting
  | kim: [calcium] urgent from ana for #pharmacy: "Bed 4 needs calcium" | Taken by Ben | Sent again | 1 unread
  | ben: [calcium] urgent from ana for #pharmacy: "Bed 4 needs calcium" | Taken by you | Sent again
