import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/** A ref whose element gets the focus when it appears. The autofocus attribute works only once for each page. */
export function useFocus<Target extends HTMLElement>(wanted = true): RefObject<Target | null> {
  const element = useRef<Target>(null);
  useLayoutEffect(() => {
    if (wanted) element.current?.focus({ preventScroll: true });
  }, []);
  return element;
}

/** Whether the device has a mouse, and so probably a keyboard that does not cover the screen. */
export const hasKeyboard = (): boolean => matchMedia("(pointer: fine)").matches;
