import type { ComponentChildren, VNode } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";

import { IconButton } from "./Icon";

/** An event of the window. */
export const DIALOG_TOGGLED = "dialog-toggled";

interface Props {
  title: string;
  wide?: boolean;
  /** It fills the screen. */
  full?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

/** A modal dialog: a sheet at the bottom of a phone's screen. Escape, Back and a tap beside it close it. */
export function Dialog({ title, wide, full, onClose, children }: Props): VNode {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dispatchEvent(new Event(DIALOG_TOGGLED));
    return () => {
      dialog?.close(); // Returns the focus to the control that opened it.
      dispatchEvent(new Event(DIALOG_TOGGLED));
    };
  }, []);
  return (
    <dialog
      ref={element}
      class={full ? "full" : wide ? "wide" : undefined}
      aria-labelledby={id}
      onClose={onClose}
      onClick={(event) => event.target === element.current && onClose()}
    >
      <div class="sheet">
        <div class="sheet-title">
          <h2 id={id} dir="auto">
            {title}
          </h2>
          <IconButton name="close" label="Close" onClick={onClose} />
        </div>
        {children}
      </div>
    </dialog>
  );
}
