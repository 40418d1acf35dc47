// A page in a list, or its card in a conversation. Neither marks it as read.
import type { ComponentChildren, VNode } from "preact";
import { useRef } from "preact/hooks";

import { isWorthKeeping } from "../conversation/compose";
import { Crossed, EarlierHeading } from "../conversation/Context";
import { draftOf } from "../conversation/drafts";
import { usePreviewed } from "../conversation/reading";
import { Caution, PageMarks, Status } from "../conversation/Status";
import type { Message, Page, Peer } from "../device/api";
import { age, brief, LANES, preview, senderName, visible } from "../text";
import { Count } from "../ui/Row";
import type { Show } from "../view";
import { isResting, toneOf } from "./heading";
import { standingOf } from "./standing";

export function Priority({ page }: { page: Page }): VNode | null {
  if (page.lane === "routine") return (page.work.pressed ?? page.urgent_reply) ? <span class="tag urgent">{LANES.urgent}</span> : null;
  const treated = page.lane === "stat" && page.work.handed_over && page.work.had_by;
  return <span class={`tag ${treated ? "urgent" : toneOf(page)}`}>{treated ? "Earlier STAT" : LANES[page.lane]}</span>;
}

export function Subject({ page }: { page: Page }): VNode {
  const text = useRef<HTMLElement>(null);
  usePreviewed(text, page);
  return (
    <>
      <Priority page={page} />{" "}
      <bdi ref={text} class="subject">
        {preview(page)}
      </bdi>
    </>
  );
}

export function ReplyPreview({ reply }: { reply: Message }): VNode {
  const text = useRef<HTMLSpanElement>(null);
  usePreviewed(text, reply);
  return (
    <span ref={text} class="reply">
      <EarlierHeading heading={reply.correction ? undefined : reply.heading} />
      <Status of={reply} /> {reply.caution?.code !== "written" && <Caution of={reply} />}{" "}
      <bdi class="detail">{reply.mine ? "You" : senderName(reply)}:</bdi> {reply.correction && "Corrected to "}
      <bdi>{reply.correction && reply.heading ? <s>{preview(reply)}</s> : preview(reply)}</bdi>
      <Crossed of={reply} />
    </span>
  );
}

interface Props {
  page: Page;
  peers: Peer[];
  card?: boolean;
  current?: boolean;
  /** It stands in place of the page's standing, for a page that is leaving the list. */
  instead?: string;
  show: Show;
}

/** Whole words are left out, because an ellipsis could turn "100 mg" into "10…". */
export function Clipped({ children }: { children: ComponentChildren }): VNode {
  return <span class="clipped">{children}</span>;
}

export function PageRow({ page, peers, card, current, instead, show }: Props): VNode {
  const { who, what, reply, below, status, time } = standingOf(page, peers);
  const looks = [instead ? "leaving" : toneOf(page), (instead ?? isResting(page)) && "settled", page.unread && "unread"];
  return (
    <li class={card ? "card" : undefined} data-key={page.key} data-alert={page.work.alert}>
      <button
        type="button"
        class={["page-row", ...looks].filter(Boolean).join(" ")}
        aria-current={current || undefined}
        onClick={() => show(page)}
      >
        <Clipped>
          <Subject page={page} />
        </Clipped>
        <span class="line detail">
          {instead ? (
            <span class="standing">{instead}</span>
          ) : reply ? (
            <Clipped>
              <ReplyPreview reply={reply} />
            </Clipped>
          ) : (
            <span class="standing">
              {who && <bdi class="who">{who}</bdi>}
              {what && <span dir="auto">{what}</span>}
              {status && <Status of={page} />}
              {page.work.reason && <q dir="auto">{visible(page.work.reason)}</q>}
            </span>
          )}
          {!instead && isWorthKeeping(draftOf(page.key)) && <span class="tag">Draft</span>}
          <time>{page.work.open && !card ? age(time) : brief(time)}</time>
          {!instead && <Count unread={page.unread} />}
        </span>
        {below && !instead && (
          <span class="detail">
            <ReplyPreview reply={below} />
          </span>
        )}
        <span class="standing cautions">
          <PageMarks of={page} />
          {page.caution?.code !== "written" && <Caution of={page} />}
        </span>
      </button>
    </li>
  );
}
