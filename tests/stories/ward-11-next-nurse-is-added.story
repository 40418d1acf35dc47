# Before she goes home, a nurse adds the next nurse to her open page. The doctor's answer reaches both.
staff ana joy marta
role %medicine held by marta

19:20 ana pages %medicine "Bed 5: INR 4.8. Warfarin tonight?" as warfarin
  | marta's phone rings: "New message"
19:25 ana adds joy to warfarin "Yours tonight"
  | joy's phone rings: "New message"
  | marta's phone rings: "New message"
joy opens warfarin
  | joy: [warfarin] from ana for %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Waiting for Marta
  | joy:   from ana, forwarding to joy: "Yours tonight"
  | joy:   buttons: forward finish
19:40 marta writes on warfarin "Hold warfarin"
  | ana's phone rings: "New message"
  | joy's phone rings: "New message"
joy opens warfarin
  | joy: [warfarin] from ana for %medicine: "Bed 5: INR 4.8. Warfarin tonight?" | Answered by Marta
  | joy:   from ana, forwarding to joy: "Yours tonight"
  | joy:   from marta: "Hold warfarin"
  | joy:   buttons: forward finish thank
