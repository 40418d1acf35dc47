# An urgent page is not noticed at first. Once the doctor takes it, the nurse reads her name.
staff ana marta
role %medicine held by marta

03:00 ana pages %medicine urgent "Bed 9: potassium 6.4" as potassium
  | marta's phone rings: "Urgent message"
  | marta's phone rings: "Urgent message", 2 times
03:08 ana looks
  | ana: [potassium] urgent to %medicine: "Bed 9: potassium 6.4" | Waiting for Marta
marta takes potassium
ana looks
  | ana: [potassium] urgent to %medicine: "Bed 9: potassium 6.4" | Taken by Marta
