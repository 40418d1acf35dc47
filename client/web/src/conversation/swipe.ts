// Dragging a message to the right with a finger, in order to reply to it.
import type { RefObject } from "preact";
import { useEffect } from "preact/hooks";

const SWIPE_PX = 56;

/** The element needs `touch-action: pan-y`, so that the browser cancels the pointer when it scrolls instead. */
export function useSwipe(element: RefObject<HTMLElement | null>, act: () => void, enabled: boolean): void {
  useEffect(() => {
    const target = element.current;
    if (!target || !enabled) return;
    let start: number | undefined;
    function follow({ type, pointerType, isPrimary, clientX, target: touched }: PointerEvent): void {
      if (pointerType !== "touch" || !isPrimary || (touched as Element).closest("dialog")) return;
      if (type === "pointerdown") start = clientX;
      const distance = Math.min(Math.max(clientX - (start ?? clientX), 0), SWIPE_PX);
      target?.style.setProperty("translate", type === "pointermove" ? `${distance}px` : "");
      if (type === "pointerup" && distance === SWIPE_PX) act();
    }
    const ended = new AbortController();
    for (const type of ["pointerdown", "pointermove", "pointerup", "pointercancel"] as const)
      target.addEventListener(type, follow, { signal: ended.signal });
    return () => ended.abort();
  }, [enabled]);
}
