# The nurse asks again after Done. The page is the doctor's again, and sounds as routine as before.
staff ana marta
role %medicine held by marta

09:00 ana pages %medicine "Bed 3 is in pain" as pain
  | marta's phone rings: "New message"
09:01 marta finishes pain with "Morphine 5 mg ordered"
  | ana's phone rings: "New message"
09:40 ana writes on pain "Still in pain. May I repeat it?"
  | marta's phone rings: "New message"
ana, marta look
  | ana: [pain] to %medicine: "Bed 3 is in pain" | Waiting for Marta (Not seen yet)
  | ana:   from you: "Still in pain. May I repeat it?" | Sent
  | marta: [pain] from ana for %medicine: "Bed 3 is in pain" | Waiting for you | 1 unread
  | marta:   from ana: "Still in pain. May I repeat it?"
