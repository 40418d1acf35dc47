// Turns unlocking with a face or finger on and off. The lock screen is in Locked.tsx.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { State } from "../device/api";
import { createSecret, discardCredential, hasAuthenticator } from "../platform/authenticator";
import { ask, refresh, useLoaded } from "../session";
import { Problem, useAction } from "../ui/action";
import { Panel } from "../ui/Panel";
import { PinField } from "./Pin";

const CAUTION = "Anybody who can unlock this device, also with its passcode, can then open Wardpost.";

async function turnOn({ user, device }: State, pin: string): Promise<void> {
  const created = await createSecret(`${user}/${device}`).catch((cause: unknown) => {
    throw new Error("Your face or finger was not confirmed. Try again, or keep using your PIN", { cause });
  });
  if (!created) throw new Error("This device cannot unlock Wardpost with a face or finger. Keep using your PIN");
  await ask("biometric", { pin, ...created });
  refresh();
}

/** The last step of an enrolment, while the new PIN is still at hand. */
export function OfferBiometric({ state, pin, onDone }: { state: State; pin: string; onDone: () => void }): VNode {
  const action = useAction();
  return (
    <Panel title="Unlock with your face or finger?">
      <p>It is faster than typing your PIN, which you still need to remember.</p>
      <p class="hint">{CAUTION}</p>
      <Problem text={action.problem} />
      <button
        type="button"
        class="button primary"
        aria-disabled={action.busy}
        onClick={() => action.run(() => turnOn(state, pin).then(onDone))}
      >
        {action.busy ? "Please wait…" : "Use face or finger"}
      </button>
      <button type="button" class="button quiet" onClick={onDone}>
        Use only my PIN
      </button>
    </Panel>
  );
}

const reveal = (form: HTMLFormElement | null): void => form?.scrollIntoView({ block: "nearest" });

export function BiometricSetting({ state }: { state: State }): VNode | null {
  const { value: available } = useLoaded(hasAuthenticator, [], () => false);
  const [pin, setPin] = useState<string>();
  const action = useAction();

  async function turnOff(credential: string): Promise<void> {
    await ask("biometric", {});
    discardCredential(credential);
    refresh();
  }
  function submit(event: Event): void {
    event.preventDefault();
    action.run(() => turnOn(state, pin ?? "").then(() => setPin(undefined)));
  }

  const { biometric } = state;
  if (biometric) {
    return (
      <>
        <button type="button" class="button" onClick={() => action.run(() => turnOff(biometric))}>
          Stop using face or finger
        </button>
        <Problem text={action.problem} />
      </>
    );
  }
  if (!available || !state.pin) return null;
  if (pin === undefined) {
    return (
      <button type="button" class="button" onClick={() => setPin("")}>
        Unlock with face or finger
      </button>
    );
  }
  return (
    <form ref={reveal} onSubmit={submit}>
      <h3>Unlock with face or finger</h3>
      <p class="hint">{CAUTION}</p>
      <PinField label="Current PIN" first value={pin} onInput={setPin} />
      <Problem text={action.problem} />
      <button class="button primary" aria-disabled={action.busy}>
        {action.busy ? "Please wait…" : "Use face or finger"}
      </button>
    </form>
  );
}
