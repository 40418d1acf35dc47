# A surgeon's phone stores two urgent pages in her locker. The nurse is told to call, and the result stays where it is.
staff maya lena sam
system lab
fallback is sam
last resort is sam

10:00 maya pages lena urgent "Bed 9: the wound has opened" as wound
  | lena's phone rings: "Urgent message"
lab reports to lena urgent "Bed 2: haemoglobin 71" as result
  | lena's phone rings: "Urgent message"
lena looks
  | lena: [result] urgent from lab: "Bed 2: haemoglobin 71" | Waiting for you | 1 unread
  | lena: [wound] urgent from maya: "Bed 9: the wound has opened" | Waiting for you | 1 unread
10:09:30 time passes
  | maya's phone rings: "Urgent message not answered"
10:11 maya, sam, lena look
  | maya: [wound] urgent to lena: "Bed 9: the wound has opened" | No answer: call (Lena has not opened it) | banner: call
  | sam: nothing is waiting
  | lena: [result] urgent from lab: "Bed 2: haemoglobin 71" | Waiting for you | 1 unread
  | lena: [wound] urgent from maya: "Bed 9: the wound has opened" | Waiting for you | 1 unread
