import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Push, PushState } from "../platform/push";
import { useSilent } from "../platform/ring";
import { Problem, useAction } from "../ui/action";
import { canEnable, cannotWake } from "./alerts";
import { RingTest } from "./RingTest";

const ADVICE: Record<PushState, string> = {
  on: "Notifications are on. They show no names or text, and do not ring on a muted phone.",
  unconfigured: "Your organisation has not set up notifications. Keep Wardpost open to hear of new messages.",
  off: "Notifications are off.",
  denied: "Notifications are blocked. Allow them for Wardpost in your phone's or browser's settings.",
  unsupported: "This browser has no notifications. Use another, or keep Wardpost open.",
  failed: "The browser could not set up notifications. Check your internet connection and try again.",
  gone: "The notification service has cancelled this device's notifications.",
  "not-allowed": "This browser's notification service is not allowed. Tell your administrator.",
  refused: "The notification service refused the last notification. If a test fails too, tell your administrator.",
  unreachable: "The notification service could not be reached. If a test fails too, tell your administrator.",
};

export function WakeWarning({ push, onOpen }: { push: Push; onOpen: () => void }): VNode | null {
  const { busy, problem, run } = useAction();
  if (!cannotWake(push)) return null;
  return (
    <div class="banner warning wake" data-brief="Keep Wardpost open, or it will not ring">
      <button type="button" onClick={onOpen}>
        <b>This device will not ring while Wardpost is closed.</b>{" "}
        {push.state === "unconfigured" ? "Keep it open." : <u>Check notifications</u>}
      </button>
      {canEnable(push) && (
        <button type="button" class="button" aria-busy={busy} onClick={() => run(push.enable)}>
          {push.state === "unconfigured" ? "Allow alerts" : "Turn on"}
        </button>
      )}
      <Problem text={problem} />
    </div>
  );
}

/** The button needs no handler, because any tap turns the sound on. */
export function SoundWarning(): VNode | null {
  if (!useSilent()) return null;
  return (
    <button type="button" class="banner warning" data-brief="Sound is off">
      <span>
        <b>Sound is off, so a STAT will not ring.</b> <u>Tap to turn it on</u>
      </span>
    </button>
  );
}

export function Notifications({ push }: { push: Push }): VNode | null {
  const { state, enable } = push;
  const { busy, problem, run } = useAction();
  const [testing, setTesting] = useState(false);
  if (!state) return null;
  return (
    <>
      <p class={state === "on" ? "hint" : "problem"}>{ADVICE[state]}</p>
      {canEnable(push) && (
        <button type="button" class="button primary" aria-busy={busy} onClick={() => run(enable)}>
          {state === "unconfigured" ? "Allow alerts" : "Turn on notifications"}
        </button>
      )}
      {["on", "refused", "unreachable"].includes(state) && (
        <button type="button" class="button" onClick={() => setTesting(true)}>
          Test my ring
        </button>
      )}
      {testing && <RingTest push={push} onClose={() => setTesting(false)} />}
      <Problem text={problem} />
    </>
  );
}
