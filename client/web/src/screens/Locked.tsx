// The screens that stand in for the conversations while those may not be shown.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { CallPeer } from "../call/Call";
import { hasUnsavedDrafts } from "../conversation/drafts";
import type { Overview, State } from "../device/api";
import { slugOf } from "../errors";
import { needsSomebodyElse } from "../page/steps";
import { useArrival } from "../platform/arrival";
import { readSecret } from "../platform/authenticator";
import { useOwnRoles } from "../roles/own";
import { Yours } from "../roles/OwnRoles";
import { ask, refresh } from "../session";
import { visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { hasKeyboard } from "../ui/focus";
import { Panel } from "../ui/Panel";
import { alerting, hasStat, lockedAlertsOf } from "./alerts";
import { SetUpAgain } from "./Enrol";
import { SoundWarning } from "./Notifications";
import { Outage } from "./Outage";
import { Unsent } from "./PageBanners";
import { ChoosePin, PinField } from "./Pin";

const RECHECK_MS = 5000;
const NOT_CONFIRMED = "Your face or finger did not unlock Wardpost. Enter your PIN";

/** Says what is waiting, without names or text. */
function Unread({ state, lists }: { state: State; lists?: Overview }): VNode {
  const { held } = useOwnRoles(state);
  const [overdue] = alerting(lists, "call");
  const personal = state.until === undefined; // Anybody may pick up a shared device.
  return (
    <>
      <Outage state={state} />
      {overdue && (
        <div class="banner overdue unanswered" role="alert">
          <p>
            Your {overdue.lane === "stat" ? "STAT" : "page"} has no answer.{" "}
            {needsSomebodyElse(overdue) ? "Ask somebody else." : "Call the recipient."}
          </p>
          {personal && !needsSomebodyElse(overdue) && overdue.work?.call?.phone && <CallPeer peer={overdue.work.call} discreet />}
        </div>
      )}
      {state.waiting_pages > 0 && <Unsent stat={state.waiting_stat > 0} />}
      {lockedAlertsOf(lists, state.unread).map(({ text, look }, index) => (
        <p key={index} class={`banner ${look}`}>
          {text}
        </p>
      ))}
      {personal &&
        held.map((role) => (
          <p key={role.chat}>
            <Yours role={role} />
          </p>
        ))}
      <SoundWarning />
    </>
  );
}

interface UnlockProps {
  state: State;
  lists?: Overview;
  /** Restarts into a new version, if there is one. */
  update?: () => void;
  onUnlock: () => void;
}

export function Unlock({ state, lists, update, onUnlock }: UnlockProps): VNode {
  const [pin, setPin] = useState("");
  const [letters, setLetters] = useState(false);
  const action = useAction();
  const biometry = useAction(); // Apart from the PIN's, so that a prompt that never ends blocks nothing.
  const leaving = useRef(new AbortController()).current;
  useEffect(() => () => leaving.abort(), []);
  const { biometric } = state;
  // Whoever is about to unlock loses nothing by a restart, unless a STAT is waiting.
  const offersUpdate = update && !(lists && hasStat(lists)) && state.waiting_stat === 0 && !hasUnsavedDrafts();

  async function unlock(proof: { pin: string } | { secret: string }): Promise<void> {
    try {
      await ask("unlock", { ...proof, check: true });
      onUnlock();
    } catch (error) {
      if ("pin" in proof) setPin("");
      if (slugOf(error) === "denied" && "secret" in proof) throw new Error(NOT_CONFIRMED, { cause: error });
      if (!["unavailable", "timeout"].includes(slugOf(error))) throw error;
      throw new Error("Wardpost must reach the hospital's servers to unlock now. Connect, then try again. If it is urgent, call", {
        cause: error,
      });
    } finally {
      refresh();
    }
  }

  function submit(event: Event): void {
    event.preventDefault();
    action.run(() => unlock({ pin }));
  }

  function prompt(): void {
    biometry.run(async () => {
      const secret = await readSecret(biometric ?? "", leaving.signal).catch((cause: unknown) => {
        throw new Error(NOT_CONFIRMED, { cause });
      });
      await unlock({ secret });
    });
  }
  // A prompt straight after the padlock or the idle time would see the owner's face, and undo the lock.
  useArrival(biometric !== undefined, prompt);

  return (
    <Panel title={biometric ? "Unlock Wardpost" : "Enter your PIN"}>
      {state.until === undefined && <p dir="auto">{visible(state.name || state.user)}</p>}
      {state.locked ? <p class="hint">Messages arrive once you unlock.</p> : <Unread state={state} lists={lists} />}
      {biometric && (
        <button type="button" class="button primary" aria-disabled={biometry.busy} onClick={prompt}>
          Use face or finger
        </button>
      )}
      <Problem text={action.busy || action.problem ? "" : biometry.problem} />
      <form onSubmit={submit}>
        <PinField key={letters} label="PIN" first={!biometric || letters || hasKeyboard()} letters={letters} value={pin} onInput={setPin} />
        <Problem text={action.problem} />
        <button class={biometric ? "button" : "button primary"} aria-disabled={action.busy}>
          {action.busy ? "Unlocking…" : "Unlock"}
        </button>
      </form>
      {offersUpdate && (
        <button type="button" class="button" onClick={update}>
          Update Wardpost, then unlock
        </button>
      )}
      {!hasKeyboard() && !letters && (
        <button type="button" class="button quiet" onClick={() => setLetters(true)}>
          My PIN has letters
        </button>
      )}
      {state.until === undefined ? (
        <SetUpAgain label={state.obstacle === "share-lost" || state.obstacle === "unknown-device" ? "Set up again" : "Forgot your PIN?"} />
      ) : (
        <p class="hint">Not your session, or forgot your PIN? Tap Sign out, then sign in.</p>
      )}
    </Panel>
  );
}

export function Refused({ state }: { state: State }): VNode {
  const locked = state.refused === "locked";
  // Any request makes a locked device ask the cluster again. If the lock has been lifted, an event follows.
  useEffect(() => {
    const check = (): void => void (locked && !document.hidden && ask("chats", {}).catch(() => undefined));
    const timer = setInterval(check, RECHECK_MS);
    return () => clearInterval(timer);
  }, [locked]);
  return (
    <Panel title={locked ? "This device is locked" : `This device was ${state.refused}`}>
      <p role="alert">Messages cannot reach you here. Ask your administrator {locked ? "to unlock it" : "for a new link"}.</p>
      {state.until === undefined && <SetUpAgain label="Set up again" />}
    </Panel>
  );
}

export function RequirePin({ state, onDone }: { state: State; onDone: (pin: string) => Promise<void> }): VNode {
  async function save(pin: string): Promise<void> {
    await ask("pin", { new: pin });
    await onDone(pin);
    refresh();
  }
  return (
    <Panel title="Choose a PIN">
      <p>Your hospital requires a PIN on every device.</p>
      <ChoosePin least={state.pin_length_min} verb="Save PIN" save={save} />
    </Panel>
  );
}
