# A doctor answers a routine question. The page leaves his list when the nurse opens the answer, and hers when she thanks him.
staff maya ben
role %medicine held by ben

18:00 maya pages %medicine "Bed 5: INR 4.8. Warfarin tonight?" as warfarin
  | ben's phone rings: "New message"
maya looks
  | maya: [warfarin] to %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Waiting for Ben
18:05 ben finishes warfarin with "Hold warfarin"
  | maya's phone rings: "New message"
ben looks
  | ben: [warfarin] from maya for %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Done (Not seen yet)
18:07 maya opens warfarin
  | maya: [warfarin] to %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Done
  | maya:   from ben: "Hold warfarin"
  | maya:   buttons: forward finish thank
maya, ben look
  | maya: [warfarin] to %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Done
  | ben: nothing is waiting
18:08 maya thanks for warfarin
maya, ben look
  | maya: nothing is waiting
  | ben: nothing is waiting
