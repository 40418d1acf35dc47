// Opens a menu on a long press or a right click. Safari on an iPhone sends no `contextmenu` event.
import { useEffect, useRef } from "preact/hooks";

const PRESS_MS = 500;

type Handlers = Record<"onContextMenu" | "onTouchStart" | "onPointerCancel" | "onTouchEnd", (event: Event) => void>;

export function useLongPress(act?: () => void): Handlers | undefined {
  const press = useRef({ timer: 0, acted: false }).current;
  const cancel = (): void => clearTimeout(press.timer);
  useEffect(() => cancel, []);
  if (!act) return undefined;
  return {
    onContextMenu(event) {
      event.preventDefault();
      act();
    },
    onTouchStart() {
      cancel();
      press.acted = false;
      press.timer = setTimeout(() => ((press.acted = true), act()), PRESS_MS);
    },
    onPointerCancel: cancel, // The finger has begun to scroll.
    onTouchEnd(event) {
      cancel();
      if (press.acted && event.cancelable) event.preventDefault(); // Lifting the finger is no tap on the menu.
    },
  };
}
