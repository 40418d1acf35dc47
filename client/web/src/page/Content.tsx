// The whole of a page's text, with its photo. `useShown` watches this element.
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { labelsOf } from "../conversation/message";
import { Photo } from "../conversation/Photo";
import { Quotation } from "../conversation/Quotation";
import { Reactions } from "../conversation/Reactions";
import { usePreviewed } from "../conversation/reading";
import { Text } from "../conversation/Text";
import type { Page } from "../device/api";
import { moment, personName } from "../text";
import { Priority } from "./PageRow";

export function Content({ page, about }: { page: Page; about: string }): VNode {
  const element = useRef<HTMLDivElement>(null);
  usePreviewed(element, page);
  const { forwarded_by } = page.work;
  const forwarder = forwarded_by && `Forwarded by ${personName(forwarded_by)}`;
  const facts = [moment(page.written), about, forwarder, ...labelsOf(page), page.changed && "Safety number changed"];
  return (
    <>
      <div ref={element} class="content" data-key={page.key}>
        <Priority page={page} />
        <Text message={page} />
        {page.quote && !page.recalled && <Quotation quote={page.quote} />}
        {page.photo && <Photo message={page} size={page.photo} />}
      </div>
      <p class="detail">{facts.filter(Boolean).join(" · ")}</p>
      <Reactions of={page} />
    </>
  );
}
