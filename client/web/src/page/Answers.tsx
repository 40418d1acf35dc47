// A row of buttons that act on a page. They ignore taps for a moment after they appear, move or change.
import type { VNode } from "preact";

import { useSteady } from "../ui/steady";

export interface Answer {
  label: string;
  act: () => void;
  primary?: boolean;
  /** It changes nothing by itself, so it need not wait. */
  harmless?: boolean;
}

/** `subject` and `ready` are those of `useSteady`. */
export function Answers({ subject, ready, of }: { subject: string; ready?: () => boolean; of: (Answer | false | undefined)[] }): VNode {
  const answers = of.filter((answer) => !!answer);
  const { ref, steady, guard } = useSteady<HTMLDivElement>([subject, ...answers.map(({ label }) => label)].join(), ready);
  return (
    <div ref={ref} class="answers">
      {answers.map(({ label, act, primary, harmless }) => (
        <button
          key={label}
          type="button"
          class={primary ? "button primary" : "button"}
          aria-disabled={!steady && !harmless}
          onClick={harmless ? act : guard(act)}
        >
          {label}
        </button>
      ))}
    </div>
  );
}
