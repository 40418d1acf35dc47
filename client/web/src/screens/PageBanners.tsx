// The banners that stay above every screen while a page has an alert.
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import { CallPeer } from "../call/Call";
import { endsInView, usePreviewed } from "../conversation/reading";
import { Caution, PageMarks, Status } from "../conversation/Status";
import { isPage, type Message, offers, type Peer, versionOf } from "../device/api";
import { type Answer, Answers } from "../page/Answers";
import { capacityOf, counterpartOf, originOf } from "../page/heading";
import { labelOf, needsSomebodyElse } from "../page/steps";
import { ask } from "../session";
import { distinctNames, isPreviewWhole, moment, preview } from "../text";
import { Problem, useAction } from "../ui/action";
import { Icon } from "../ui/Icon";

const UNSENT_MS = 3000;

interface Props {
  message: Message;
  peers: Peer[];
  /** How many more have the same alert. */
  more: number;
  show: () => void;
}

function titleOf({ message, peers, more }: Props): string {
  const { lane, mine, page_key, work } = message;
  const kind = page_key ? "follow-up" : lane === "stat" ? "STAT" : "page";
  const noun = work?.owes_correction ? `Corrected ${kind}` : kind;
  return `${noun} ${mine ? "to" : "from"} ${distinctNames(peers)(counterpartOf(message, peers))}${more > 0 ? ` (1 of ${more + 1})` : ""}`;
}

/** Solid red is a STAT that awaits the user, and a red frame means that the user has to call now. */
function lookOf({ work }: Message): string {
  if (work?.alert === "answer" || work?.unseen) return "stat";
  return work?.alert === "changed" || work?.owes_correction ? "warning" : "overdue";
}

/** Above a page's screen, a banner has neither a patient's text nor an action, so that only one patient is in view. */
export function Another(props: Props): VNode {
  const { message, show } = props;
  const awaited = lookOf(message) === "stat" || message.work?.owes_correction;
  const title = `Another ${titleOf(props).replace(/^C/, "c")}`;
  return (
    <button type="button" class={`banner another ${lookOf(message)}`} data-brief={title} onClick={show}>
      <span role="alert">
        <bdi>{title}</bdi> {!awaited && <Status of={message} />}
      </span>
      <b>Open</b>
    </button>
  );
}

/** It offers Take only if it shows the whole page, and nobody else has taken it. Taking opens the page's screen. */
export function Awaiting(props: Props): VNode {
  const { message, peers, show } = props;
  const { key } = message;
  const heading = message.work?.heading;
  const action = useAction();
  const excerpt = useRef<HTMLParagraphElement>(null);
  usePreviewed(excerpt, message);
  const [clipped, setClipped] = useState(false);
  useLayoutEffect(() => {
    const text = excerpt.current;
    if (!text) return;
    const measure = (): void => setClipped(text.scrollHeight > text.clientHeight + 1);
    const observer = new ResizeObserver(measure);
    observer.observe(text);
    measure();
    return () => observer.disconnect();
  }, [message]);
  function inView(): boolean {
    const text = excerpt.current;
    return endsInView(text?.getBoundingClientRect(), text?.closest(".banner-list")?.getBoundingClientRect()).every(Boolean);
  }
  const take = { label: "Take", act: () => action.run(() => ask("take", { key, heading }).then(show)), primary: true };
  const cant = { label: "Can't", act: () => action.run(() => ask("cant", { key, heading })) };
  const partial = clipped || !isPreviewWhole(message) || message.has_later_report;
  const opening = (label: string): Answer => ({ label, act: show, harmless: true });
  const origin = originOf(message);
  const facts = [origin && message.caution?.code !== "written" && `Written ${moment(message.written)}`, origin, capacityOf(message, peers)];
  const first = (message.work?.unseen ?? message.work?.owes_correction) ? opening("Open") : partial ? opening("Read it all") : take;
  return (
    <div class={`banner unanswered ${lookOf(message)}`} data-brief={titleOf(props)}>
      <Icon name="bell" />
      <div class="words">
        <button type="button" onClick={show}>
          <bdi>{titleOf(props)}</bdi>
        </button>
        <p ref={excerpt} class="excerpt">
          <PageMarks of={message} /> <Caution of={message} /> <bdi>{preview(message)}</bdi>
        </p>
        <small class="extra">
          <bdi>{facts.filter(Boolean).join(" · ")}</bdi> {message.status?.code !== "waiting" && <Status of={message} />}
        </small>
      </div>
      <Answers subject={versionOf(message)} ready={inView} of={[first, offers(message, "cant") && cant]} />
      <Problem text={action.problem} />
    </div>
  );
}

/** For a page that the user has sent or forwarded and that needs a call, and for somebody else's that was withdrawn or corrected. */
export function Troubled(props: Props): VNode {
  const { message, peers, show } = props;
  const { key, mine } = message;
  const action = useAction();
  const excerpt = useRef<HTMLParagraphElement>(null);
  usePreviewed(excerpt, message);
  const title = `${mine ? "Your" : "The"} ${titleOf(props)}`;
  const changed = message.work?.alert === "changed";
  const calls = !changed && !needsSomebodyElse(message);
  const next = { label: changed || !isPage(message) ? "Open" : labelOf("choose", message), act: show, harmless: true };
  const dismiss = { label: "Dismiss", act: () => action.run(() => ask("dismiss", { key })) };
  return (
    <div class={`banner unanswered ${lookOf(message)}`} role="alert" data-brief={`${title}: ${message.status?.text}`}>
      <div class="words">
        <button type="button" onClick={show}>
          <bdi>{title}</bdi> <Status of={message} />
        </button>
        <p ref={excerpt} class="excerpt extra" dir="auto">
          {preview(message)}
        </p>
      </div>
      {calls && <CallPeer peer={message.work?.call ?? counterpartOf(message, peers)} />}
      <Answers subject={message.id} of={[!calls && next, !changed && dismiss]} />
      <Problem text={action.problem} />
    </div>
  );
}

/** For as long as one of the user's own is queued. It stays silent for the time that sending normally takes. */
export function Unsent({ stat }: { stat?: boolean }): VNode | null {
  const [long, setLong] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLong(true), UNSENT_MS);
    return () => clearTimeout(timer);
  }, []);
  if (!long) return null;
  const brief = `${stat ? "Your STAT" : "A page or answer"} has not been sent yet`;
  return (
    <p class={`banner ${stat ? "overdue" : "warning"}`} role="alert" data-brief={brief}>
      <span>
        <b>{brief}.</b> Keep Wardpost open{stat ? ", or call" : " until it has left"}.
      </span>
    </p>
  );
}
