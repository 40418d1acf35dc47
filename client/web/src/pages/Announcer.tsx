import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { isUnread, type Message, type State } from "../device/api";
import { clearNotifications, notifyIfHidden } from "../platform/notify";
import { ring } from "../platform/ring";
import { useEvents } from "../session";
import { LANES, senderName } from "../text";

/** Tells of new messages by sound, to screen readers, and in the title and icon. `discreet` leaves out the sender. */
export function Announcer({ state, discreet }: { state: State; discreet: boolean }): VNode {
  const [latest, setLatest] = useState<Message>();
  const announced = useRef(0);

  const overdue = useRef(new Set<number>()).current;

  useEvents((event) => {
    const message = event.event === "message" ? (event.message as Message) : undefined;
    if (event.event === "remind") ring("stat");
    if (message?.overdue?.dismissed === false && !overdue.has(message.key)) {
      overdue.add(message.key);
      ring("stat");
    }
    if (message?.overdue?.dismissed === false) void notifyIfHidden("overdue");
    if (message?.acknowledged) return; // It was announced when it arrived.
    if (!message || !isUnread(message) || message.key === announced.current) return;
    announced.current = message.key;
    ring(message.lane);
    void notifyIfHidden(message.lane);
    setLatest(message);
  });
  useEffect(() => {
    document.title = state.unread ? `(${state.unread}) Wardpost` : "Wardpost";
    if ("setAppBadge" in navigator && !state.locked) navigator.setAppBadge(state.unread).catch(() => undefined);
  }, [state.unread, state.locked]);
  useEffect(() => {
    if (!discreet && !state.unread && !document.hidden) void clearNotifications();
  }, [state.unread, discreet]);

  return (
    <div class="reader-only" aria-live={latest?.lane === "stat" ? "assertive" : "polite"}>
      {latest && (
        <p key={latest.key}>
          {LANES[latest.lane]} message{!discreet && ` from ${senderName(latest)}`}
        </p>
      )}
    </div>
  );
}
