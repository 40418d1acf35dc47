// What somebody could have seen: messages to report as read, and pages that may be taken.
import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import { type Message, versionOf } from "../device/api";
import { absenceMs, onTouch } from "../platform/presence";
import { ask } from "../session";
import { isPageObscured } from "../ui/steady";
import { isAttended, previewedKeysOf } from "./message";

const LOOK_MS = 250;
const LEGIBLE_PX = 40; // The keyboard can leave only a sliver of the replies.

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

/** The element of a message, unless its photo is still blank. */
function drawn(frame: Element, key: number): Element | null {
  const element = frame.querySelector(`[data-key="${key}"]`);
  return element?.querySelector("canvas:not([data-drawn])") ? null : element;
}

/** Most of the element is inside the frame, or it fills half of it. */
function isShown(element: Element | null, frame: DOMRect): boolean {
  const box = element?.getBoundingClientRect();
  if (!box || box.height === 0) return false;
  const [top, bottom] = viewOf(frame);
  const shown = Math.min(box.bottom, bottom) - Math.max(box.top, top);
  return shown > 0 && shown >= Math.min(box.height * 0.8, Math.max((bottom - top) / 2, LEGIBLE_PX));
}

/** A message counts once it was on screen at two looks in a row, so scrolling past it does not, and somebody is there. */
export function useReading(list: RefObject<HTMLElement | null>, unread: Message[]): void {
  const latest = useRef(unread);
  latest.current = unread;
  useEffect(() => {
    let before = new Set<number>();
    let seen: Message[] = [];
    function report(): void {
      const read = seen.filter((message) => isAttended(message, absenceMs()));
      seen = seen.filter((message) => !read.includes(message));
      // After a failure they stay unread, and the next look tries again.
      if (read[0]) ask("read", { chat: read[0].chat, keys: read.map(({ key }) => key) }).catch(() => undefined);
    }
    const timer = setInterval(() => {
      const frame = list.current;
      seen = [];
      if (!frame || latest.current.length === 0 || !document.hasFocus() || isPageObscured()) return before.clear();
      const box = frame.getBoundingClientRect();
      // A line about a group's members sends no receipt, so it need not be found.
      const now = latest.current.filter(({ key, change }) => change ?? isShown(drawn(frame, key), box));
      seen = now.filter(({ key }) => before.has(key));
      before = new Set(now.map(({ key }) => key));
      report();
    }, LOOK_MS);
    const stop = onTouch(report); // The touch may be the one that leaves the screen.
    return () => {
      clearInterval(timer);
      stop();
    };
  }, []);
}

/** Clears a chat's count up to the key `until`. Only the senders of what is on screen are told that it was read. */
export async function skipUnread(frame: HTMLElement, chat: string, unread: Message[], until: number): Promise<void> {
  const box = frame.getBoundingClientRect();
  const keys = unread.map(({ key }) => key).filter((key) => isShown(frame.querySelector(`[data-key="${key}"]`), box));
  await ask("read", { chat, keys });
  await ask("read", { chat, skipped: true, until });
}

/** Tells the device when any of a message comes on screen. A recall then does not say "removed unread", and no reply crosses it. */
export function usePreviewed(element: RefObject<Element | null>, message: Message): void {
  const keys = previewedKeysOf(message);
  useEffect(() => {
    const target = element.current;
    if (!target || keys.length === 0) return;
    const observer = new IntersectionObserver((entries) => {
      if (document.hidden || !entries.some(({ isIntersecting }) => isIntersecting)) return;
      observer.disconnect();
      for (const key of keys) ask("previewed", { key }).catch(() => undefined);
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
  }, [versionOf(message), keys.join()]);
}

/** Returns the pages whose text and photo have been on screen from beginning to end. */
export function useShown(list: RefObject<HTMLElement | null>, pages: Message[]): Message[] {
  const seen = useRef(new Set<string>()).current;
  const [, redraw] = useState(0);
  const partsOf = (page: Message): string[] => ["top", "bottom", "photo"].map((part) => `${versionOf(page)} ${part}`);
  const unseen = pages.filter((page) => !partsOf(page).every((part) => seen.has(part)));

  useLayoutEffect(() => {
    if (unseen.length === 0) return;
    function look(): void {
      const frame = list.current;
      if (!frame || isPageObscured()) return;
      for (const page of unseen) {
        const box = frame.querySelector(`[data-key="${page.key}"]`)?.getBoundingClientRect();
        const inView = [...endsInView(box, frame.getBoundingClientRect()), drawn(frame, page.key) !== null];
        partsOf(page).forEach((part, place) => inView[place] && seen.add(part));
      }
      redraw(seen.size);
    }
    look();
    const timer = setInterval(look, LOOK_MS);
    return () => clearInterval(timer);
  }, [unseen.map(versionOf).join()]);

  return pages.filter((page) => !unseen.includes(page));
}

/** Scrolls on by a little less than one screen, or from the end back to the start. */
export function readOn(frame: HTMLElement | null): void {
  if (!frame) return;
  const atEnd = frame.scrollTop + frame.clientHeight >= frame.scrollHeight - 1;
  frame.scrollTop = atEnd ? 0 : frame.scrollTop + frame.clientHeight * 0.8;
}
