// What somebody could have seen: messages to report as read, and STAT messages that may be acknowledged.
import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import { isUnread, type Message, versionOf } from "../device/api";
import { ask } from "../session";
import { isPageObscured } from "../ui/steady";

const LOOK_MS = 250;

/** The top and bottom of what is on screen of a frame, or of the page. A phone's keyboard can cover a part. */
function viewOf(frame?: DOMRect): [number, number] {
  const top = visualViewport?.offsetTop ?? 0;
  const bottom = top + (visualViewport?.height ?? innerHeight);
  return [Math.max(frame?.top ?? top, top), Math.min(frame?.bottom ?? bottom, bottom)];
}

/** Whether the upper and the lower edge of a box are on screen. */
export function endsInView(box: DOMRect | undefined, frame?: DOMRect): boolean[] {
  const [top, bottom] = viewOf(frame);
  return box?.height ? [box.top, box.bottom].map((edge) => edge >= top - 1 && edge <= bottom + 1) : [false, false];
}

/** Most of the element is inside the frame, or it fills half of it. */
function isShown(element: Element | null, frame: DOMRect): boolean {
  const box = element?.getBoundingClientRect();
  if (!box || box.height === 0) return false;
  const [top, bottom] = viewOf(frame);
  const shown = Math.min(box.bottom, bottom) - Math.max(box.top, top);
  return shown > 0 && shown >= Math.min(box.height * 0.8, (bottom - top) / 2);
}

/** A message counts once it was on screen at two looks in a row, so scrolling past it does not. */
export function useReading(list: RefObject<HTMLElement | null>, chat: string, latest: RefObject<Message[] | undefined>): void {
  useEffect(() => {
    let before = new Set<number>();
    const timer = setInterval(() => {
      const unread = latest.current?.filter(isUnread) ?? [];
      const frame = list.current;
      if (!frame || unread.length === 0 || !document.hasFocus() || isPageObscured()) return before.clear();
      // A group's change has no bubble and sends no receipt. It may stand apart from the keys around it.
      for (const { key } of unread.filter(({ change }) => change)) ask("read", { chat, from: key, until: key }).catch(() => undefined);
      const box = frame.getBoundingClientRect();
      const now = unread.map(({ key }) => key).filter((key) => isShown(frame.querySelector(`[data-key="${key}"] .bubble`), box));
      // One range names them all, because they are neighbours. It stops at a photo that has not been drawn yet.
      const blank = now.find((key) => frame.querySelector(`[data-key="${key}"] canvas:not([data-drawn])`)) ?? Infinity;
      const seen = now.filter((key) => before.has(key) && key < blank);
      before = new Set(now);
      // After a failure they stay unread, and the next look tries again.
      if (seen.length > 0) ask("read", { chat, from: Math.min(...seen), until: Math.max(...seen) }).catch(() => undefined);
    }, LOOK_MS);
    return () => clearInterval(timer);
  }, [chat]);
}

/** Tells the device when any of an unread message comes on screen, so that a recall does not say "removed unread". */
export function usePreviewed(element: RefObject<Element | null>, message: Message): void {
  useEffect(() => {
    const target = element.current;
    if (!target || !isUnread(message)) return;
    const observer = new IntersectionObserver((entries) => {
      if (document.hidden || !entries.some(({ isIntersecting }) => isIntersecting)) return;
      observer.disconnect();
      ask("previewed", { key: message.key }).catch(() => undefined);
    });
    const look = (): void => {
      observer.disconnect();
      observer.observe(target);
    };
    look();
    document.addEventListener("visibilitychange", look);
    return () => {
      document.removeEventListener("visibilitychange", look);
      observer.disconnect();
    };
  }, [versionOf(message)]);
}

/** Returns the open STAT messages whose text and photo have been on screen from beginning to end. */
export function useShown(list: RefObject<HTMLElement | null>, messages: Message[] = []): Message[] {
  const open = messages.filter(({ acknowledgeable }) => acknowledgeable);
  const seen = useRef(new Map<string, boolean[]>());
  const [, redraw] = useState("");

  function look(frame: HTMLElement, stat: Message): boolean[] {
    const bubble = frame.querySelector(`[data-key="${stat.key}"] .bubble`);
    const content = [...(bubble?.querySelectorAll(stat.text || stat.photo ? ".photo, .text" : ".tag") ?? [])];
    const earlier = seen.current.get(versionOf(stat)) ?? [];
    const drawn = bubble !== null && !bubble.querySelector("canvas:not([data-drawn])");
    const ends = content.flatMap((part) => endsInView(part.getBoundingClientRect(), frame.getBoundingClientRect()));
    return ends.map((inView, index) => (inView && drawn) || earlier[index] === true);
  }

  useLayoutEffect(() => {
    if (open.length === 0) return seen.current.clear();
    function update(): void {
      const frame = list.current;
      if (!frame || isPageObscured()) return;
      seen.current = new Map(open.map((stat) => [versionOf(stat), look(frame, stat)]));
      redraw([...seen.current].join());
    }
    update();
    const timer = setInterval(update, LOOK_MS);
    return () => clearInterval(timer);
  }, [open.map(versionOf).join()]);

  return open.filter((stat) => {
    const ends = seen.current.get(versionOf(stat)) ?? [];
    return ends.length > 0 && ends.every(Boolean);
  });
}
