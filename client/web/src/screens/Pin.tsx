import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Problem, useAction } from "../ui/action";
import { useFocus } from "../ui/focus";

interface FieldProps {
  label: string;
  value: string;
  first?: boolean;
  letters?: boolean;
  onInput: (value: string) => void;
}

export function PinField({ label, value, first = false, letters, onInput }: FieldProps): VNode {
  return (
    <label>
      {label}
      <input
        ref={useFocus<HTMLInputElement>(first)}
        class="pin"
        type="password"
        inputmode={letters ? "text" : "numeric"}
        autocomplete="off"
        required
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  );
}

interface Props {
  least: number;
  verb: string;
  /** Asks for the current PIN too. */
  change?: boolean;
  save: (pin: string, old?: string) => Promise<unknown>;
  skip?: () => Promise<unknown>;
}

export function ChoosePin({ least, verb, change = false, save, skip }: Props): VNode {
  const [old, setOld] = useState("");
  const [pin, setPin] = useState("");
  const [again, setAgain] = useState("");
  const action = useAction();

  function submit(event: Event): void {
    event.preventDefault();
    action.run(async () => {
      if ([...pin].length < least) throw new Error(`The PIN must have at least ${least} characters`);
      if (pin !== again) throw new Error("The two PINs are different. Enter them again");
      await save(pin, change ? old : undefined);
    });
  }

  return (
    <form onSubmit={submit}>
      {change && <PinField label="Current PIN" first value={old} onInput={setOld} />}
      <PinField label={`New PIN (at least ${least} characters)`} first={!change} value={pin} onInput={setPin} />
      <PinField label="Repeat the PIN" value={again} onInput={setAgain} />
      <Problem text={action.problem} />
      <button class="button primary" aria-disabled={action.busy}>
        {action.busy ? "Please wait…" : verb}
      </button>
      {skip && (
        <button type="button" class="button quiet" onClick={() => action.run(skip)}>
          Continue without a PIN
        </button>
      )}
    </form>
  );
}
