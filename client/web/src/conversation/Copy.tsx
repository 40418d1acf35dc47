// Copies the text of a message as it is shown.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { textOf, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Icon } from "../ui/Icon";

/** A text that was taken back or corrected, or belongs to an earlier heading, is not offered, because the copy would not say so. */
export function Copy({ message, onDone }: { message: Message; onDone: () => void }): VNode | null {
  const action = useAction();
  if (!message.text || (message.recalled ?? message.withdrawn ?? message.heading)) return null;
  const copy = (): Promise<void> => navigator.clipboard.writeText(visible(textOf(message))).then(onDone);
  return (
    <>
      <Problem text={action.problem && "The browser did not allow copying. Select the text instead."} />
      <button type="button" class="button" onClick={() => action.run(copy)}>
        <Icon name="copy" />
        Copy
      </button>
    </>
  );
}
