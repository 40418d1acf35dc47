// The banners that stay above every screen while a STAT has no answer.
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import { CallNow } from "../call/Call";
import { calleeOf, noNumberFor } from "../call/callee";
import { Answers, Close } from "../conversation/Acknowledgement";
import { endsInView, usePreviewed } from "../conversation/reading";
import { capacityOf, closingNote, failedAnswer, memberName, whyHere } from "../conversation/status";
import { isUnread } from "../device/api";
import { ask } from "../session";
import { isPreviewWhole, moment, peerName, preview, senderName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Icon } from "../ui/Icon";
import { Named } from "../ui/Named";
import { useSteady } from "../ui/steady";
import { callAdviceOf, cautionsOf, overdueWordsOf, type StatAlert } from "./alerts";
import { writerOf } from "./rows";
import { Done, Takers } from "./Taken";

const UNSENT_MS = 3000;

interface Props extends StatAlert {
  user: string;
  show: () => void;
}

/** It offers Acknowledge only if it shows the whole message. Acknowledging opens the conversation, for a reply. */
export function Unacknowledged({ message, peer, more, user, show }: Props): VNode {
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
  const read = clipped || !isPreviewWhole(message) ? show : undefined;
  const writer = writerOf(message);
  return (
    <div class="banner stat unanswered" data-brief={`STAT from ${peerName(peer)}`}>
      <Icon name="bell" />
      <div class="words">
        <button type="button" onClick={show}>
          {isUnread(message) && "Unread "}STAT: <bdi>{peerName(peer)}</bdi>
        </button>
        <p role="status">
          <Takers message={message} user={user} />
        </p>
        <p ref={excerpt} class="excerpt" dir="auto">
          {cautionsOf(message)}
          {message.passed_by && <Named phrase={["(Passed on by ", memberName(message.passed_by), ") "]} />}
          {writer && <Named phrase={["", writer, ": "]} />}
          {preview(message)}
        </p>
        {(message.addressed ?? message.unreached) && (
          <p class="addressed extra">
            {message.addressed && <bdi>{capacityOf(message)}. </bdi>}
            {whyHere(message)}
          </p>
        )}
        {more && <small class="extra">More are waiting.</small>}
      </div>
      <Answers message={message} read={read} ready={inView} onAcknowledged={show} />
      <Problem text={failedAnswer(message)} />
    </div>
  );
}

/** The user may be on the way, so it stays until they mark the page done. */
export function Recalled({ message, more, show }: Props): VNode {
  return (
    <div class="banner overdue unanswered" role="alert" data-brief={`STAT recalled by ${senderName(message)}`}>
      <Icon name="warning" />
      <div class="words">
        <button type="button" onClick={show}>
          <bdi>{senderName(message)}</bdi> recalled a STAT that you took.
        </button>
        <p class="extra">Written {moment(message.written)}. If you have acted on it, call them.</p>
        {more && <small class="extra">More were recalled.</small>}
      </div>
      <Done message={message} />
    </div>
  );
}

/** Also for an urgent message that is delayed. */
export function Overdue({ message, peer, more, shown, show }: Props): VNode {
  const words = overdueWordsOf(message, peer);
  const action = useAction();
  const { ref, steady, guard } = useSteady<HTMLDivElement>(message.id);
  const dismiss = (): void => action.run(() => ask("dismiss", { key: message.key }));
  return (
    <div class="banner overdue unanswered" role="alert" data-brief={words.brief}>
      <Icon name="waiting" />
      <div class="words">
        <button type="button" onClick={show}>
          {words.lead} <Named phrase={callAdviceOf(message, peer)} />
        </button>
        <p class="extra">
          {words.details} {!calleeOf(message) && noNumberFor(message)}
        </p>
        {more && <small class="extra">{words.more}</small>}
      </div>
      <div ref={ref} class="answers">
        {!shown && <CallNow message={message} />}
        {message.closable && <Close message={message} />}
        <button type="button" class="button extra" aria-disabled={!steady} onClick={guard(dismiss)}>
          Dismiss
        </button>
      </div>
      <Problem text={action.problem || closingNote(message)} />
    </div>
  );
}

/** For as long as one of the user's own is queued. It stays silent for the time that sending normally takes. */
export function Unsent(): VNode | null {
  const [long, setLong] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLong(true), UNSENT_MS);
    return () => clearTimeout(timer);
  }, []);
  if (!long) return null;
  return (
    <p class="banner overdue" role="alert" data-brief="Your STAT has not been sent yet">
      <span>
        <b>Your STAT has not been sent yet.</b> Keep Wardpost open, or call.
      </span>
    </p>
  );
}
