// Tells whether somebody is at the screen. An office computer can show a conversation all night.
import { isTapInAddress, onTap } from "./tapped";

/** A tapped notification opens its message only once that has arrived (screens/notified.ts). */
const TAP_LEAD_MS = 25_000;

let touchedAt = -Infinity;
const listeners = new Set<() => void>();

function touch(at = Date.now()): void {
  touchedAt = at;
  for (const listener of listeners) listener();
}

/** The time since somebody last touched the app or brought it to the front. A clock that was set back counts as absence. */
export function absenceMs(): number {
  const since = Date.now() - touchedAt;
  return since < -TAP_LEAD_MS ? Infinity : since;
}

/** Calls `listener` before the touch has any other effect. Returns a function that stops listening. */
export function onTouch(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

const options = { capture: true, passive: true };
for (const type of ["pointerdown", "click", "keydown", "input", "wheel"]) addEventListener(type, () => touch(), options);
// A browser can repeat the position of a resting mouse when the content moves under it.
addEventListener("pointermove", ({ movementX, movementY }) => void ((movementX || movementY) && touch()), options);
document.addEventListener("visibilitychange", () => void (document.hidden || touch()));
onTap(() => touch(Date.now() + TAP_LEAD_MS));
if (isTapInAddress()) touch(Date.now() + TAP_LEAD_MS);
