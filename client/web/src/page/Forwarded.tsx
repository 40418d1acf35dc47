// The pages of a hand-over with their whole texts, so that the successor can take them together. That finishes nothing.
import type { RefObject, VNode } from "preact";
import { useRef } from "preact/hooks";

import { Crossed, EarlierHeading } from "../conversation/Context";
import { Photo } from "../conversation/Photo";
import { readOn, useReading, useShown } from "../conversation/reading";
import { Caution, PageMarks } from "../conversation/Status";
import { Text } from "../conversation/Text";
import { isUnread, type Message, type Page, type Peer, versionOf } from "../device/api";
import { explain } from "../errors";
import { ask, useLoaded } from "../session";
import { count, moment, senderName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Bar } from "../ui/Bar";
import type { Show } from "../view";
import { Answers } from "./Answers";
import { textsOf } from "./carried";
import { Content } from "./Content";
import { whoOf } from "./heading";

function taskOf({ lane, work }: Page): VNode | string {
  if (work.settled) return "It has been answered.";
  if (work.side === "asker") return "You take over from whoever asked.";
  if (lane === "routine" || !work.untaken) return "It is for you to answer.";
  return <b>Nobody has taken this yet. Once you do, nobody else is asked.</b>;
}

/** What has been on screen counts as seen. */
function Replies({ frame, page, replies }: { frame: RefObject<HTMLElement | null>; page: Page; replies: Message[] }): VNode[] {
  useReading(frame, [page, ...replies].filter(isUnread));
  return replies.map((reply) => (
    <div key={reply.key} class="quotation" data-key={reply.key}>
      <bdi class="detail">
        {senderName(reply)}, {moment(reply.written)}
      </bdi>{" "}
      <Caution of={reply} />
      <EarlierHeading heading={reply.heading} />
      <Text message={reply} found={!reply.withdrawn} />
      {reply.photo && <Photo message={reply} size={reply.photo} />}
      <Crossed of={reply} />
    </div>
  ));
}

export function Forwarded({ pages, peers, show, onBack }: { pages: Page[]; peers: Peer[]; show: Show; onBack: () => void }): VNode {
  const frame = useRef<HTMLUListElement>(null);
  const { value: loaded = [], error } = useLoaded(() => Promise.all(pages.map(({ key }) => ask("page", { key }))), [pages]);
  const texts = [...pages, ...loaded.flatMap(({ replies }) => textsOf(replies))];
  const whole = useShown(frame, texts).length === texts.length;
  const action = useAction();
  async function take(): Promise<void> {
    for (const { page, replies } of loaded) {
      await ask("read", { chat: page.chat, keys: [page, ...replies].map(({ key }) => key) });
      await ask("take", { key: page.key, heading: page.work.heading });
    }
    onBack();
  }
  const answer = whole
    ? { label: `Take ${count(pages.length, "page")}`, act: () => action.run(take), primary: true }
    : { label: "Read them all", act: () => readOn(frame.current), harmless: true };
  return (
    <>
      <Bar title="Review and take" onBack={onBack} />
      <ul ref={frame} class="scroll forwarded">
        {loaded.map(({ page, replies }) => (
          <li key={page.key}>
            <Content page={page} about={whoOf(page, peers)} />
            <PageMarks of={page} />
            <Caution of={page} />
            <Replies frame={frame} page={page} replies={textsOf(replies)} />
            <p>{taskOf(page)}</p>
            <button type="button" class="link-row" onClick={() => show(page)}>
              Open this page
            </button>
          </li>
        ))}
        {pages.length === 0 && <li class="empty">No more pages are waiting.</li>}
      </ul>
      <Problem text={error ? explain(error) : action.problem} />
      <div class="page-actions">
        <Answers subject={texts.map(versionOf).join()} of={[pages.length > 0 && answer]} />
      </div>
    </>
  );
}
