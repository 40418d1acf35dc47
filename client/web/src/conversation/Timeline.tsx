// The messages of a conversation, or the replies to a page.
import { type ComponentProps, Fragment, type VNode } from "preact";
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { isPage, isUnread, type Message, type Page, type Peer } from "../device/api";
import type { Divider } from "../page/corrections";
import { Forward } from "../page/Forward";
import { clock, count, moment, senderName, senderOf, visible } from "../text";
import { Problem } from "../ui/action";
import { Icon } from "../ui/Icon";
import { areTogether } from "./album";
import { type Act, Bubble } from "./Bubble";
import { Copy } from "./Copy";
import { Details } from "./Details";
import { entriesOf } from "./entries";
import type { History } from "./history";
import { isForwardable, isQuotable } from "./message";
import { ThumbsUp } from "./Reactions";
import { skipUnread, useReading } from "./reading";
import { Recall } from "./Recall";
import { useNamesakes } from "./Sender";

const NEAR_PX = 60;

/** `messages` are in the order to show. */
interface Props extends History {
  chat: string;
  /** Jumping to the end clears the count. The replies to a page must each be seen. */
  skippable?: boolean;
  /** An urgent message stands out, as it would not among the replies to an urgent page. */
  marksUrgent?: boolean;
  /** When the username passed to another person. */
  reused?: number;
  /** The key of a message that a search found. */
  at?: number;
  /** Present if the history ends before the newest message. */
  showNewest?: () => void;
  /** Leads to a quoted message that is not loaded. */
  showEarlier?: (key: number) => void;
  /** Absent if the screen has no text field. */
  onReply?: (message: Message) => void;
  /** Opens the chat with somebody outside the team, who does not get what is written here. */
  writeTo?: (peer: Peer) => void;
  card?: (page: Page) => VNode;
  /** On a corrected page: the earlier headings that are not among the messages. */
  dividers?: Divider[];
  /** Sends a text that its page has refused as a new page. */
  onContinue?: (message: Message) => void;
}

/** Draws a message again only when it or the way its time reads has changed. */
function CachedBubble(props: ComponentProps<typeof Bubble>): VNode {
  return useMemo(() => <Bubble {...props} />, [...Object.values<unknown>({ ...props }), moment(props.message.written)]);
}

function EarlierHeadings({ dividers = [], before }: { dividers?: Divider[]; before?: number }): VNode[] {
  return dividers
    .filter((divider) => divider.before === before)
    .map(({ key, text, time }) => (
      <li key={key} class="heading replaced">
        <p class="detail">Before the correction · {moment(time)}</p>
        <p class="text" dir="auto">
          {visible(text)}
        </p>
      </li>
    ));
}

export function Timeline(props: Props): VNode {
  const { chat, messages, more, problem, reused = 0, at, showNewest, onReply, writeTo, card, dividers } = props;
  const list = useRef<HTMLDivElement>(null);
  // A page is read only on its own screen.
  const unread = messages?.filter((message) => isUnread(message) && !message.work) ?? [];
  const latest = useRef({ ...props, unread });
  latest.current = { ...props, unread };
  const place = useRef({ begun: false, atEnd: true, first: 0, last: 0, height: 0, room: 0, firstUnread: 0 }).current;
  const [atEnd, setAtEnd] = useState(true);
  const [missed, setMissed] = useState<number>();
  const [found, setFound] = useState(at);
  const [dialog, setDialog] = useState<{ action: string; key: number }>();
  const chosen = messages?.find(({ key }) => key === dialog?.key);
  // A dialog reports that it has closed after the one that it leads to has opened.
  const close = (): void => setDialog((now) => (now === dialog ? undefined : now));
  useReading(list, unread);
  const hasNamesake = useNamesakes(chat, messages);
  if (!place.begun) place.firstUnread = unread[0]?.key ?? 0;

  function measure(): void {
    const frame = list.current;
    if (!frame) return;
    place.atEnd = frame.scrollHeight - frame.scrollTop - frame.clientHeight < NEAR_PX;
    place.height = frame.scrollHeight;
    place.room = frame.clientHeight;
    setAtEnd(place.atEnd);
    // A message that came late can stand above what is on screen.
    const first = latest.current.unread[0]?.key;
    setMissed(place.atEnd && first && !isAhead(first) ? first : undefined);
  }

  function show(key?: number): void {
    const frame = list.current;
    const target = frame?.querySelector<HTMLElement>(`[data-key="${key}"]`);
    if (frame) frame.scrollTop = target ? target.offsetTop - Math.min(NEAR_PX, frame.clientHeight / 6) : frame.scrollHeight;
    measure();
  }

  useLayoutEffect(() => {
    if (!messages || !list.current) return;
    const first = Math.min(...messages.map(({ key }) => key));
    const last = messages.at(-1);
    const grown = (last?.key ?? 0) > place.last;
    if (!place.begun) show(at ?? unread.find(({ withdrawn }) => !withdrawn)?.key);
    else if (place.last > 0 && first < place.first) list.current.scrollTop += list.current.scrollHeight - place.height;
    else if (grown && last?.mine) show();
    else follow();
    measure();
    Object.assign(place, { begun: true, first, last: last?.key ?? 0 });
  }, [messages]);

  const onAction = useCallback<Act>((action, message) => {
    const quoted = message.quote?.key;
    setDialog({ action, key: message.key });
    const { onReply, writeTo } = latest.current;
    if (action === "reply" && writeTo && message.non_member) writeTo(senderOf(message));
    else if (action === "reply") onReply?.(message);
    if (action === "continue") latest.current.onContinue?.(message);
    if (action !== "quoted" || !quoted) return;
    if (!latest.current.messages?.some(({ key }) => key === quoted)) return latest.current.showEarlier?.(quoted);
    setFound(quoted);
    show(quoted);
  }, []);

  function isAhead(key: number): boolean {
    const target = list.current?.querySelector<HTMLElement>(`[data-key="${key}"]`);
    return (target?.offsetTop ?? 0) >= (list.current?.scrollTop ?? 0);
  }

  /** Stays at the end, but stops at the first unread message, so that none is pushed off the screen unseen. */
  function follow(): void {
    if (place.atEnd) show(latest.current.unread.find((message) => !message.withdrawn && isAhead(message.key))?.key);
  }

  // The keyboard and the composer change the list's height.
  useEffect(() => {
    const observer = new ResizeObserver(() => (follow(), measure()));
    if (list.current) observer.observe(list.current);
    return () => observer.disconnect();
  }, []);

  function jump(): void {
    show(missed);
    if (missed || !props.skippable || !list.current || !messages?.length) return;
    // After a failure the count stays, which is safe.
    skipUnread(list.current, chat, unread, Math.max(...messages.map(({ key }) => key))).catch(() => undefined);
  }

  function onScroll(): void {
    if (list.current?.clientHeight !== place.room) follow(); // A scroll event can come before the observer's call.
    measure();
    if ((list.current?.scrollTop ?? 0) < NEAR_PX) more?.();
  }

  return (
    <div class="timeline">
      <div ref={list} class="scroll" tabIndex={0} role="region" aria-label="Messages" onScroll={onScroll}>
        <Problem text={problem} />
        {more && (
          <button type="button" class="button quiet" onClick={more}>
            Show earlier messages
          </button>
        )}
        {/* A tap can unfold a message, after which the list may no longer be at its end. */}
        <ol onClick={() => requestAnimationFrame(measure)}>
          {entriesOf(messages ?? [], place.firstUnread).map(({ message, day, firstNew, follows }) => (
            <Fragment key={message.key}>
              <EarlierHeadings dividers={dividers} before={message.key} />
              {day && <li class="divider">{day}</li>}
              {firstNew && <li class="divider new">New</li>}
              {message.changed && (
                <li class="change">
                  Safety number changed for <bdi>{senderName(message)}</bdi>
                </li>
              )}
              {card && isPage(message) ? (
                card(message)
              ) : message.change ? (
                <li class="change" data-key={message.key}>
                  {visible(message.text)} <time>{clock(message.written)}</time>
                </li>
              ) : (
                <CachedBubble
                  message={message}
                  found={message.key === found}
                  follows={follows}
                  namesake={hasNamesake(message)}
                  writable={onReply !== undefined}
                  urgent={props.marksUrgent === true && message.lane === "urgent" && !message.forwarded_to}
                  act={onAction}
                />
              )}
              {message.written < reused && (
                <li class="change">{message.mine ? "To" : "From"} somebody else, who had this username before.</li>
              )}
            </Fragment>
          ))}
          <EarlierHeadings dividers={dividers} />
        </ol>
      </div>
      {(showNewest ?? missed ?? !atEnd) && (
        <button type="button" class="jump" onClick={showNewest ?? jump}>
          <Icon name={missed && !showNewest ? "send" : "down"} />
          {unread.length > 0 ? count(unread.length, "unread message") : "Newest"}
        </button>
      )}
      {chosen && dialog?.action === "forward" && <Forward message={chosen} onClose={close} />}
      {chosen && dialog?.action === "details" && (
        <Details message={chosen} onClose={close}>
          <div class="actions menu">
            <ThumbsUp message={chosen} onDone={close} />
            {onReply && isQuotable(chosen) && (
              <button type="button" class="button" onClick={() => onAction("reply", chosen)}>
                <Icon name="reply" />
                {writeTo && chosen.non_member ? "Reply privately" : "Reply"}
              </button>
            )}
            <Copy message={chosen} onDone={close} />
            {onReply && isForwardable(chosen) && (
              <button type="button" class="button" onClick={() => onAction("forward", chosen)}>
                <Icon name="forward" />
                {messages?.some((other) => areTogether(chosen, other)) ? "Forward only this photo" : "Forward"}
              </button>
            )}
          </div>
          {chosen.mine && !chosen.recalled && <Recall message={chosen} onDone={close} />}
        </Details>
      )}
    </div>
  );
}
