import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import { Problem, useAction } from "./action";
import { Dialog } from "./Dialog";

interface Props {
  label: string;
  /** For a screen reader, where several buttons have one label. */
  spoken?: string;
  title: string;
  verb: string;
  act: () => Promise<unknown>;
  children: ComponentChildren;
}

/** A button for something that cannot be undone. */
export function Confirm({ label, spoken, title, verb, act, children }: Props): VNode {
  const [open, setOpen] = useState(false);
  const action = useAction();
  const close = (): void => setOpen(false);
  return (
    <>
      <button type="button" class="button quiet" aria-label={spoken} onClick={() => setOpen(true)}>
        {label}
      </button>
      {open && (
        <Dialog title={title} onClose={close}>
          {children}
          <Problem text={action.problem} />
          <button type="button" class="button danger" onClick={() => action.run(() => act().then(close))}>
            {verb}
          </button>
          <button type="button" class="button" onClick={close}>
            Cancel
          </button>
        </Dialog>
      )}
    </>
  );
}
