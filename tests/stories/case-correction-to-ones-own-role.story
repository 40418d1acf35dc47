# Marta corrects her page to a role that she has since taken. The page stays with Tom.
staff marta tom
role %medicine held by tom

19:00 marta pages %medicine "Bed 2: check the drain" as page
  | tom's phone rings: "New message"
19:01 marta takes the role %medicine
  | tom's phone rings: "Your role has changed"
marta corrects page to "Bed 3: check the drain"
marta, tom look
  | marta: [page] to %medicine: "Bed 3: check the drain" | was "Bed 2: check the drain" | Waiting for Tom
  | tom: [page] from marta for %medicine: "Bed 3: check the drain" | was "Bed 2: check the drain" | Waiting for you | 2 unread
  | tom: chat @wardpost, last from wardpost: notice "role-ended" about %medicine | 1 unread
19:10 marta, tom look
  | marta: [page] to %medicine: "Bed 3: check the drain" | was "Bed 2: check the drain" | Waiting for Tom
  | tom: [page] from marta for %medicine: "Bed 3: check the drain" | was "Bed 2: check the drain" | Waiting for you | 2 unread
  | tom: chat @wardpost, last from wardpost: notice "role-ended" about %medicine | 1 unread
