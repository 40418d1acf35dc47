# Ana corrects a typo after five seconds. Nobody has seen the page, so the correction adds no ring and no deadline.
staff ana marta ben
team #medicine of marta ben
ben keeps the app open

10:00:00 ana pages #medicine urgent "Bed 4: chest pian" as page
  | ben's open app announces a message: urgent
  | marta's phone rings: "Urgent message"
10:00:05 ana corrects page to "Bed 4: chest pain"
ana, marta look
  | ana: [page] urgent to #medicine: "Bed 4: chest pain" | was "Bed 4: chest pian" | Waiting for #medicine
  | marta: [page] urgent from ana for #medicine: "Bed 4: chest pain" | was "Bed 4: chest pian" | Waiting for #medicine | 2 unread
marta takes page
10:20 ana, marta look
  | ana: [page] urgent to #medicine: "Bed 4: chest pain" | was "Bed 4: chest pian" | Taken by Marta
  | marta: [page] urgent from ana for #medicine: "Bed 4: chest pain" | was "Bed 4: chest pian" | Taken by you
