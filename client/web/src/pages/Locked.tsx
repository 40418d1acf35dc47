// The pages that stand in for the conversations while those may not be shown.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { State } from "../device/api";
import { slugOf } from "../errors";
import { ask, refresh, useLoaded } from "../session";
import { count, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Panel } from "../ui/Panel";
import { StartAgain } from "./Enrol";
import { Outage } from "./Outage";
import { ChoosePin, PinField } from "./Pin";

/** Says what is waiting, without names or text. */
function Unread({ state }: { state: State }): VNode {
  const { value } = useLoaded(() => ask("chats", {}), []);
  const stat = value?.chats.some((chat) => chat.stat);
  return (
    <>
      <Outage state={state} />
      {state.unread > 0 && (
        <p class={`banner ${stat ? "stat" : "calm"}`}>
          {count(state.unread, "unread message")}
          {stat && ", including STAT"}
        </p>
      )}
    </>
  );
}

export function Unlock({ state, onUnlock }: { state: State; onUnlock: () => void }): VNode {
  const [pin, setPin] = useState("");
  const action = useAction();

  function submit(event: Event): void {
    event.preventDefault();
    action.run(async () => {
      try {
        await ask("unlock", { pin, check: true });
        onUnlock();
      } catch (error) {
        setPin("");
        if (!["unavailable", "timeout"].includes(slugOf(error))) throw error;
        throw new Error(
          "Wardpost must reach the hospital's servers to unlock now. Connect, then try again. If it is urgent, call",
        );
      } finally {
        refresh();
      }
    });
  }

  return (
    <Panel title="Enter your PIN">
      <p dir="auto">{visible(state.name || state.user)}</p>
      {state.locked ? <p class="hint">Messages arrive once you unlock.</p> : <Unread state={state} />}
      <form onSubmit={submit}>
        <PinField label="PIN" first value={pin} onInput={setPin} />
        <Problem text={action.problem} />
        <button class="button primary" aria-disabled={action.busy}>
          {action.busy ? "Unlocking…" : "Unlock"}
        </button>
      </form>
      <StartAgain label="Forgot your PIN?" state={state} />
    </Panel>
  );
}

export function Refused({ state }: { state: State }): VNode {
  const action = useAction();
  if (state.refused !== "locked") {
    return (
      <Panel title={`This device was ${state.refused}`}>
        <p role="alert">It no longer shows or receives messages. Ask your administrator for a new link.</p>
        <StartAgain label="Set up again" state={state} />
      </Panel>
    );
  }
  // Any request to a locked device makes it ask the cluster again. The answer arrives as an event.
  const check = (): void => action.run(() => ask("chats", {}));
  return (
    <Panel title="This device is locked">
      <p role="alert">Messages cannot reach you here. Ask your administrator to unlock it.</p>
      <button type="button" class="button primary" onClick={check}>
        Check again
      </button>
      <Problem text={action.problem && "It is still locked."} />
      <StartAgain label="Set up again" state={state} />
    </Panel>
  );
}

export function RequirePin({ state }: { state: State }): VNode {
  return (
    <Panel title="Choose a PIN">
      <p>Your hospital requires a PIN on every device.</p>
      <ChoosePin least={state.pin_length_min} verb="Save PIN" save={(pin) => ask("pin", { new: pin }).then(refresh)} />
    </Panel>
  );
}
