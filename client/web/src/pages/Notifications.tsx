import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Push, PushState } from "../platform/push";
import { Problem, useAction } from "../ui/action";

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

export function WakeWarning({ push: { state }, onOpen }: { push: Push; onOpen: () => void }): VNode | null {
  if (!state || state === "on" || state === "unconfigured") return null;
  return (
    <button type="button" class="banner warning" onClick={onOpen}>
      <span>
        <b>This device will not ring while Wardpost is closed.</b> <u>Check notifications</u>
      </span>
    </button>
  );
}

export function Notifications({ push: { state, enable, test } }: { push: Push }): VNode | null {
  const { busy, problem, run } = useAction();
  const [result, setResult] = useState("");
  async function tryOut(): Promise<void> {
    setResult("Sending a test. A notification should appear within a few seconds.");
    try {
      // Safari displays the test without telling the app, so silence proves nothing.
      setResult((await test()) ? "The test arrived." : "If no notification appeared, do not rely on this device to ring.");
    } catch (error) {
      setResult("");
      throw error;
    }
  }
  if (!state) return null;
  return (
    <>
      <p class={state === "on" || state === "unconfigured" ? "hint" : "problem"}>{ADVICE[state]}</p>
      {["off", "failed", "gone"].includes(state) && (
        <button type="button" class="button primary" aria-busy={busy} onClick={() => run(enable)}>
          Turn on notifications
        </button>
      )}
      {["on", "refused", "unreachable"].includes(state) && (
        <button type="button" class="button" aria-busy={busy} onClick={() => run(tryOut)}>
          Test my notifications
        </button>
      )}
      {result && <p role="status">{result}</p>}
      <Problem text={problem} />
    </>
  );
}
