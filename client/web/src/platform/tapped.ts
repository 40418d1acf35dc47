// The notification that the user has tapped. A push names no message, so this is only its kind and time.
//
// A page that is started for it finds it in its address, where it stays until it is taken: an update may reload the page first.
// An open page hears of it from the service worker or, in Safari, by a change of its address.

const MARK = "#notification=";

export interface Tapped {
  /** As in service-worker/notifications.ts. */
  kind: string;
  /** When it appeared, by the device's clock, or else when it was tapped. */
  at: number;
  /** The message, if a page has caused the notification. */
  key?: number;
  /** The cluster's time minus the device's, before the app connected again and perhaps corrected it. */
  clockOffset?: number;
}

let tapped: Tapped | undefined;
const listeners = new Set<() => void>();

export const isTapInAddress = (): boolean => location.hash.startsWith(MARK);

/** What a tap opens where the browser displays a push by itself. The gateway appends the kind. */
export const tapAddress = (): string => new URL(".", location.href).href + MARK;

function hear(text: string): void {
  const [kind = "", at, key] = text.split(",");
  tapped = { kind, at: Number(at) || Date.now(), key: Number(key) || undefined };
  for (const listener of [...listeners]) listener();
}

function readAddress(): void {
  if (isTapInAddress()) hear(location.hash.slice(MARK.length));
}

/** Returns a function that stops listening. */
export function onTap(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** The first offset after a tap stays with it. */
export function stampTap(clockOffset: number): void {
  if (tapped) tapped.clockOffset ??= clockOffset;
}

/** Returns the latest tap once. */
export function takeTap(): Tapped | undefined {
  const taken = tapped;
  tapped = undefined;
  if (isTapInAddress()) history.replaceState(history.state, "", location.pathname);
  return taken;
}

readAddress();
addEventListener("hashchange", readAddress);
if ("serviceWorker" in navigator) {
  navigator.serviceWorker.onmessage = ({ data }: MessageEvent<{ tapped?: string }>) => data.tapped && hear(data.tapped);
}
