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
import { moment } from "../text";
import { originOf } from "./heading";
import { Priority } from "./PageRow";

export function Content({ page, about }: { page: Page; about: string }): VNode {
  const element = useRef<HTMLDivElement>(null);
  usePreviewed(element, page);
  const time = page.caution?.code !== "written" && moment(page.written); // That caution has the time.
  const marks = [...labelsOf(page), page.changed && "Safety number changed"];
  const facts = [time, about, originOf(page), ...marks];
  return (
    <>
      <div ref={element} class="content" data-key={page.key}>
        <Priority page={page} />
        <Text message={page} />
        {page.quote && !page.recalled && <Quotation quote={page.quote} />}
        {page.photo && <Photo key={page.work.heading} message={page} size={page.photo} />}
      </div>
      <p class="detail">{facts.filter(Boolean).join(" · ")}</p>
      <Reactions of={page} />
    </>
  );
}
