// Sends this device a real wake-up, and says which of its settings can keep one silent.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { type DeviceKind, deviceKind } from "../platform/kind";
import { type Push, TEST_DELAY_S } from "../platform/push";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";

const STEPS: Record<DeviceKind, string[]> = {
  iphone: [
    "Turn Silent Mode off, and turn up Settings > Sounds & Haptics > Ringtone and Alerts.",
    "In Settings > Notifications > Wardpost, allow Sounds and Lock Screen, and choose Immediate Delivery.",
    "In Settings > Focus, allow Wardpost in each Focus, including Sleep.",
    "If you wear an Apple Watch, it may get the alert instead. Test with it on.",
  ],
  android: [
    "From Android 16, turn off Settings > Notifications > Notification cooldown, even if this test was loud. It turns down every STAT reminder.",
    "Turn up both the notification and the media volume.",
    "In Do Not Disturb and Bedtime mode, allow Wardpost.",
    "In Settings > Apps, set the battery use of Wardpost and of your browser to Unrestricted.",
  ],
  computer: [
    "In the system's settings, allow your browser's notifications, with sound.",
    "Turn off Do Not Disturb, and turn up the volume.",
    "Keep the browser running and the computer awake.",
  ],
};

export function RingTest({ push, onClose }: { push: Push; onClose: () => void }): VNode {
  const { busy, problem, run } = useAction();
  const [arrived, setArrived] = useState<boolean>();
  const start = (): void => run(() => push.test().then(setArrived));
  useEffect(start, []);
  const kind = deviceKind();
  function progress(): string {
    if (busy || arrived === undefined)
      return `${kind === "computer" ? "Switch to another window" : "Lock your phone"} now. It should ring in ${TEST_DELAY_S} seconds.`;
    // Safari displays the test without telling the app, so silence proves nothing.
    return `${arrived ? "The test arrived. " : ""}If you did not hear it, do not rely on this device to ring.`;
  }
  return (
    <Dialog title="Test my ring" onClose={onClose}>
      <p class="banner calm" role="status" hidden={problem !== ""}>
        <b>{progress()}</b>
      </p>
      <Problem text={problem && `The test failed. ${problem}`} />
      <h3>So that it always rings</h3>
      <ol class="steps">
        {STEPS[kind].map((step) => (
          <li key={step}>{step}</li>
        ))}
      </ol>
      <button type="button" class="button" aria-busy={busy} onClick={start}>
        Test again
      </button>
    </Dialog>
  );
}
