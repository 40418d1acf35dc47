# The cluster keeps no page for a system's routine message, so its forward is a new page that quotes it.
staff marta ben
system lab

10:00 lab reports to marta routine "Bed 2: sodium 131" as sodium
  | marta's phone rings: "New message"
10:01 marta forwards sodium to ben "Yours now" as sent
  | ben's phone rings: "Urgent message"
ben takes sent
marta, ben look
  | marta: [sent] urgent to ben: "Yours now Forwarded from lab, 2023-11-14 22:13: Bed 2: sodium 131" | Taken by Ben
  | ben: [sent] urgent from marta: "Yours now Forwarded from lab, 2023-11-14 22:13: Bed 2: sodium 131" | Taken by you
