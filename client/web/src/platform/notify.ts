// System notifications, which the service worker displays.
import type { Lane } from "../device/api";

/** service-worker/notifications.ts has the words for each. */
export type Kind = Lane | Warning | "hand-over" | "role" | "changed" | "refused" | "reopen" | "ending";
type Warning = "overdue" | "delayed" | "unanswered" | "returned" | "unsent" | "unsent-page" | "failed";

const isAllowed = (): boolean => "serviceWorker" in navigator && "Notification" in window && Notification.permission === "granted";

const registration = async (): Promise<ServiceWorkerRegistration | undefined> =>
  isAllowed() ? navigator.serviceWorker.getRegistration() : undefined;

/** Posts at once where it can, because a page that has just been hidden may not run again. */
function post(order: object): void {
  if (!isAllowed()) return;
  const { controller, ready } = navigator.serviceWorker;
  if (controller) controller.postMessage(order);
  else void ready.then(({ active }) => active?.postMessage(order));
}

/** Replaces the notification of the same kind; for "stat" and "overdue", only that of the message with this key. */
export const notify = (kind: Kind, key?: number): void => post({ notify: kind, key });

/** Closes the notifications of a kind, whether a push or this page caused them; with `key`, only that message's. */
export const withdraw = (kind: Kind, key?: number): void => post({ withdraw: kind, key });

export async function clearNotifications(): Promise<void> {
  for (const notification of (await (await registration())?.getNotifications()) ?? []) notification.close();
}

export async function unsubscribe(): Promise<void> {
  await (await (await registration())?.pushManager.getSubscription())?.unsubscribe();
}
