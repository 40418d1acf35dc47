import { type ComponentProps, Fragment, type RefObject, type VNode } from "preact";
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { isUnread, type Message } from "../device/api";
import { clock, moment, visible } from "../text";
import { Problem } from "../ui/action";
import { Icon } from "../ui/Icon";
import { scrollList } from "../ui/steady";
import { Bubble } from "./Bubble";
import { entriesOf, jumpLabel, openingOf, pressingOf } from "./entries";
import type { History } from "./history";
import type { Act } from "./message";
import { useReading } from "./reading";
import { useNamesakes } from "./Sender";

const NEAR_PX = 60;

interface Props {
  chat: string;
  /** Receives the element that scrolls. */
  list: RefObject<HTMLDivElement | null>;
  /** The STAT messages that may be acknowledged. */
  shown: Message[];
  history: History;
  /** When the username passed to another person. */
  reused?: number;
  /** The key of a message that a search found. */
  at?: number;
  /** Present if the history ends before the newest message. */
  showNewest?: () => void;
  /** The user can write in the conversation. */
  writable: boolean;
  /** It must not change. It is asked to show a quoted message only if that is not loaded. */
  act: Act;
}

/** Draws a message again only when it or the way its time reads has changed. */
function CachedBubble(props: ComponentProps<typeof Bubble>): VNode {
  return useMemo(() => <Bubble {...props} />, [...Object.values<unknown>({ ...props }), moment(props.message.written)]);
}

export function Timeline({ chat, list, shown, history, reused = 0, at, showNewest, writable, act }: Props): VNode {
  const { messages, more, problem } = history;
  const latest = useRef(messages);
  latest.current = messages;
  const place = useRef({ begun: false, atEnd: true, first: 0, last: 0, height: 0, room: 0, firstUnread: 0 }).current;
  const [atEnd, setAtEnd] = useState(true);
  const [found, setFound] = useState(at);
  useReading(list, chat, latest);
  const hasNamesake = useNamesakes(chat, messages);

  const unread = messages?.filter(isUnread) ?? [];
  const pressing = pressingOf(unread);
  if (!place.begun) place.firstUnread = unread[0]?.key ?? 0;

  function measure(): void {
    const frame = list.current;
    if (!frame) return;
    place.atEnd = frame.scrollHeight - frame.scrollTop - frame.clientHeight < NEAR_PX;
    place.height = frame.scrollHeight;
    place.room = frame.clientHeight;
    setAtEnd(place.atEnd);
  }

  function show(key?: number): void {
    const frame = list.current;
    const target = frame?.querySelector<HTMLElement>(`[data-key="${key}"]`);
    if (frame) scrollList(frame, target ? target.offsetTop - Math.min(NEAR_PX, frame.clientHeight / 6) : frame.scrollHeight);
    measure();
  }

  useLayoutEffect(() => {
    if (!messages || !list.current) return;
    const first = messages[0]?.key ?? 0;
    const last = messages.at(-1);
    const grown = (last?.key ?? 0) > place.last;
    if (!place.begun) show(at ?? openingOf(unread)?.key);
    else if (first < place.first) scrollList(list.current, list.current.scrollTop + list.current.scrollHeight - place.height);
    else if (grown && last?.mine) show();
    else follow();
    measure();
    Object.assign(place, { begun: true, first, last: last?.key ?? 0 });
  }, [messages]);

  const onAction = useCallback<Act>((action, message) => {
    const quoted = message.quote?.key;
    if (action !== "quoted" || !latest.current?.some(({ key }) => key === quoted)) return act(action, message);
    setFound(quoted);
    show(quoted);
  }, []);

  function isAhead(key: number): boolean {
    const target = list.current?.querySelector<HTMLElement>(`[data-key="${key}"]`);
    return (target?.offsetTop ?? 0) >= (list.current?.scrollTop ?? 0);
  }

  /** Stays at the end, but stops at the first unread message, so that none is pushed off the screen unseen. */
  function follow(): void {
    if (place.atEnd) show(latest.current?.find((message) => isUnread(message) && !message.withdrawn && isAhead(message.key))?.key);
  }

  // The keyboard and the composer change the list's height.
  useEffect(() => {
    const observer = new ResizeObserver(() => (follow(), measure()));
    if (list.current) observer.observe(list.current);
    return () => observer.disconnect();
  }, []);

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
              {day && <li class="divider">{day}</li>}
              {firstNew && <li class="divider new">New</li>}
              {message.change ? (
                <li class="change" data-key={message.key}>
                  {visible(message.text)} <time>{clock(message.written)}</time>
                </li>
              ) : (
                <CachedBubble
                  message={message}
                  inherited={message.written < reused}
                  shown={shown.includes(message)}
                  found={message.key === found}
                  follows={follows}
                  namesake={hasNamesake(message)}
                  writable={writable}
                  act={onAction}
                />
              )}
            </Fragment>
          ))}
        </ol>
      </div>
      {(showNewest ?? (!atEnd || (pressing && !isAhead(pressing.key)))) && (
        <button
          type="button"
          class={`jump${pressing?.lane === "stat" ? " stat" : ""}`}
          onClick={pressing || !showNewest ? () => show(pressing?.key) : showNewest}
        >
          <Icon name="down" />
          {jumpLabel(unread)}
        </button>
      )}
    </div>
  );
}
