// The pages of a hand-over with their whole texts, so that the successor can take them together.
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { isBareForward } from "../conversation/message";
import { readOn, useShown } from "../conversation/reading";
import { Caution, Status } from "../conversation/Status";
import { type Page, type Peer, versionOf } from "../device/api";
import { explain } from "../errors";
import { ask, useLoaded } from "../session";
import { count } from "../text";
import { Problem, useAction } from "../ui/action";
import { Bar } from "../ui/Bar";
import { Icon } from "../ui/Icon";
import type { Show } from "../view";
import { Answers } from "./Answers";
import { Content } from "./Content";
import { whoOf } from "./heading";
import { ReplyPreview } from "./PageRow";

const REPLIES_SHOWN = 3; // Besides the sender's, any of which may correct the page.

export function Forwarded({ pages, peers, show, onBack }: { pages: Page[]; peers: Peer[]; show: Show; onBack: () => void }): VNode {
  const frame = useRef<HTMLUListElement>(null);
  const { value: loaded = [], error } = useLoaded(
    () => Promise.all(pages.map(({ key }) => ask("page", { key }))),
    [pages],
    () => false,
  );
  const whole = useShown(frame, pages).length === pages.length;
  const action = useAction();
  const take = (): void => action.run(() => Promise.all(pages.map(({ key }) => ask("take", { key }))).then(onBack));
  const answer = whole
    ? { label: `Take ${count(pages.length, "page")}`, act: take, primary: true }
    : { label: "Read them all", act: () => readOn(frame.current), harmless: true };
  return (
    <>
      <Bar title="Forwarded to you" onBack={onBack} />
      <ul ref={frame} class="scroll forwarded">
        {loaded.map(({ page, replies }) => (
          <li key={page.key}>
            <Content page={page} about={whoOf(page, peers)} />
            <p class="standing">
              <Status of={page} />
              <Caution of={page} />
            </p>
            {replies
              .filter((reply) => !isBareForward(reply))
              .filter(({ from }, place, all) => from === page.from || place >= all.length - REPLIES_SHOWN)
              .map((reply) => (
                <ReplyPreview key={reply.key} reply={reply} />
              ))}
            <button type="button" class="link-row" onClick={() => show(page)}>
              Open this page, with all its replies
              <Icon name="next" />
            </button>
          </li>
        ))}
        {pages.length === 0 && <li class="empty">No more pages are waiting.</li>}
      </ul>
      <Problem text={error ? explain(error) : action.problem} />
      <div class="page-actions">
        <Answers subject={pages.map(versionOf).join()} of={[pages.length > 0 && answer]} />
      </div>
    </>
  );
}
