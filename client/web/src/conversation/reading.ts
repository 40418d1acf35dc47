// Reports messages as read, and only those that somebody could have seen.
import type { RefObject } from "preact";
import { useEffect } from "preact/hooks";

import { isUnread, type Message } from "../device/api";
import { ask } from "../session";

const LOOK_MS = 250;

/** Most of the element is inside the frame, or it fills half of it. */
function isShown(element: Element | null, frame: DOMRect): boolean {
  const box = element?.getBoundingClientRect();
  if (!box || box.height === 0) return false;
  const top = Math.max(frame.top, visualViewport?.offsetTop ?? 0);
  const bottom = Math.min(
    frame.bottom,
    visualViewport ? visualViewport.offsetTop + visualViewport.height : innerHeight,
  );
  const shown = Math.min(box.bottom, bottom) - Math.max(box.top, top);
  return shown > 0 && shown >= Math.min(box.height * 0.8, (bottom - top) / 2);
}

/** A message counts once it was on screen at two looks in a row, so scrolling past it does not. */
export function useReading(
  list: RefObject<HTMLElement | null>,
  chat: string,
  latest: RefObject<Message[] | undefined>,
): void {
  useEffect(() => {
    let before = new Set<number>();
    const timer = setInterval(() => {
      const unread = latest.current?.filter(isUnread) ?? [];
      const frame = list.current;
      if (
        !frame ||
        unread.length === 0 ||
        document.hidden ||
        !document.hasFocus() ||
        document.querySelector("dialog[open]")
      ) {
        return before.clear();
      }
      const box = frame.getBoundingClientRect();
      const now = unread
        .map(({ key }) => key)
        .filter((key) => isShown(frame.querySelector(`[data-key="${key}"] .bubble`), box));
      // One range names them all, because they are neighbours. It stops at a photo that has not been drawn yet.
      const blank = now.find((key) => frame.querySelector(`[data-key="${key}"] canvas:not([data-drawn])`)) ?? Infinity;
      const seen = now.filter((key) => before.has(key) && key < blank);
      before = new Set(now);
      // After a failure they stay unread, and the next look tries again.
      if (seen.length > 0)
        ask("read", { chat, from: Math.min(...seen), until: Math.max(...seen) }).catch(() => undefined);
    }, LOOK_MS);
    return () => clearInterval(timer);
  }, [chat]);
}
