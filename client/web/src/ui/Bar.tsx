import type { VNode } from "preact";

import { useFocus } from "./focus";
import { IconButton } from "./Icon";

/** The header of a list that has taken the place of the main one. */
export function Bar({ title, onBack }: { title: string; onBack: () => void }): VNode {
  return (
    <header class="bar">
      <IconButton name="back" label="Back" onClick={onBack} />
      <h1 ref={useFocus<HTMLHeadingElement>()} tabIndex={-1}>
        {title}
      </h1>
    </header>
  );
}
