# Ana adds the next nurse to a page, and then corrects it. That nurse is told whom to call.
staff ana marta nina

10:00 ana pages marta urgent "Bed 4: potassium 6.1" as wrong
  | marta's phone rings: "Urgent message"
ana adds nina to wrong
  | nina's phone rings: "Urgent message"
nina opens wrong
  | nina: [wrong] urgent from ana for @marta: "Bed 4: potassium 6.1" | Waiting for Marta
  | nina:   from ana, forwarding to nina: "Forwarded to nina."
  | nina:   buttons: forward finish
10:01 ana corrects wrong to "Bed 14: potassium 6.1" as right
  | marta's phone rings: "Urgent message"
nina looks
  | nina: [wrong] urgent from ana for @marta: "Bed 4: potassium 6.1" | Corrected (call Ana) | banner: changed
