// What must be read with a reply wherever it is shown: the earlier heading that it belongs to, and the text that it crossed.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { excerpt, visible } from "../text";

export function EarlierHeading({ heading }: Pick<Message, "heading">): VNode | null {
  if (!heading) return null;
  return (
    <span class="context">
      Before the correction: <s dir="auto">{excerpt(heading.text)}</s>
    </span>
  );
}

export function Crossed({ of: { crossed } }: { of: Pick<Message, "crossed"> }): VNode | null {
  if (!crossed) return null;
  return (
    <span class="context crossed" dir="auto">
      {visible(crossed.note)}
    </span>
  );
}
