# A corrected STAT is raised again after a restore. Its holder and its cover read the present heading.
staff ana marta ben
role %medicine held by marta then ben
operator makes a backup

02:10:00 ana pages %medicine stat "Ward 4: arrest" as page
  | marta's phone rings: "STAT message"
ana corrects page to "Ward 14: arrest"
operator restores the cluster
  | marta's phone rings: "Your role has changed"
ana, marta look
  | marta's phone rings: "STAT message"
  | ana: [page] STAT to %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Waiting for Marta | Sent again
  | marta: [page] STAT from ana for %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Waiting for you | Sent again | 2 unread | banner: answer
  | marta: chat @wardpost, last from wardpost: notice "role" about %medicine | 1 unread
  | ana's phone rings: "STAT not acknowledged"
  | ben's phone rings: "STAT message"
  | marta's phone rings: "STAT message", 4 times
02:12:45 ben looks
  | ben: [page] STAT from ana as cover for %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Waiting for you | Sent again | 2 unread | banner: answer
ben takes page
02:20 ana looks
  | ana: [page] STAT to %medicine: "Ward 14: arrest" | was "Ward 4: arrest" | Taken by Ben | Sent again
