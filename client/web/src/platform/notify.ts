// System notifications, which the service worker displays.
import type { Lane } from "../device/api";

async function registration(): Promise<ServiceWorkerRegistration | undefined> {
  const allowed = "serviceWorker" in navigator && "Notification" in window && Notification.permission === "granted";
  return allowed ? navigator.serviceWorker.getRegistration() : undefined;
}

/** A hidden page that still runs takes its messages, so the cluster sends no wake-up for them. */
export async function notifyIfHidden(kind: Lane | "overdue"): Promise<void> {
  if (document.hidden) (await registration())?.active?.postMessage({ notify: kind });
}

export async function clearNotifications(): Promise<void> {
  for (const notification of (await (await registration())?.getNotifications()) ?? []) notification.close();
}

export async function unsubscribe(): Promise<void> {
  await (await (await registration())?.pushManager.getSubscription())?.unsubscribe();
}
