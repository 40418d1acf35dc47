// A field for the end of a period.
import type { RefObject, VNode } from "preact";

import { now, wallClock } from "../text";

const fieldValue = (time: number): string => new Date(wallClock(time)).toISOString().slice(0, 16);

/** A half-filled field has an empty value, which must not pass for "no end". */
export function untilOf(field: HTMLInputElement | null): number | undefined {
  if (field?.validity.badInput) throw new Error("Enter both the date and the time, or neither");
  return field?.value ? new Date(field.value).getTime() : undefined;
}

interface Props {
  label: string;
  field: RefObject<HTMLInputElement | null>;
  initial?: number;
  onInput?: () => void;
}

export function Until({ label, field, initial, onInput }: Props): VNode {
  return (
    <label class="field">
      {label}
      <input
        ref={field}
        type="datetime-local"
        min={fieldValue(now())}
        defaultValue={initial ? fieldValue(initial) : ""}
        onInput={onInput}
      />
    </label>
  );
}
