// Keeps the browser's push subscription and the cluster's copy of it the same (docs/operator/push.md).
import { useEffect, useState } from "preact/hooks";

import type { PushStatus } from "../device/api";
import { slugOf } from "../errors";
import { ask, listen } from "../session";
import { tapAddress } from "./tapped";

/** The cluster's word for this device, or why the browser has no subscription that the cluster accepts. */
export type PushState = PushStatus["state"] | "unsupported" | "failed" | "not-allowed";

const CHECK_MS = 300_000;
const RETRY_MS = 10_000;
const BROWSER_WAIT_MS = 20_000;
const TEST_WAIT_MS = 40_000;
/** Time to lock the phone. The cluster keeps this delay, because a locked phone runs no timers. */
export const TEST_DELAY_S = 6;

const supported = "serviceWorker" in navigator && "PushManager" in window && "Notification" in window;
const permission = (): Push["permission"] => ("Notification" in window ? Notification.permission : undefined);
const pause = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, ms));

async function subscribe({ state, server_key = "" }: PushStatus): Promise<PushSubscription> {
  const key = Uint8Array.from(atob(server_key.replaceAll("-", "+").replaceAll("_", "/")), (byte) => byte.charCodeAt(0));
  const { pushManager } = await navigator.serviceWorker.ready;
  const old = await pushManager.getSubscription();
  const oldKey = old?.options.applicationServerKey;
  // With "off", a subscription is left over from an erased device, whose messages must not ring here.
  if (oldKey && new Uint8Array(oldKey).join() === key.join() && state !== "gone" && state !== "off") return old;
  await old?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

async function synchronise(): Promise<PushState> {
  const status = await ask("push", {});
  if (status.state === "unconfigured") return status.state;
  if (!supported) return "unsupported";
  if (Notification.permission !== "granted")
    return (await ask("push", { subscription: null, denied: Notification.permission === "denied" })).state;
  const subscription = await Promise.race([subscribe(status).catch(() => undefined), pause(BROWSER_WAIT_MS)]);
  if (!subscription) return "failed";
  try {
    return (await ask("push", { subscription: subscription.toJSON(), app: tapAddress() })).state;
  } catch (error) {
    if (slugOf(error) !== "denied" && slugOf(error) !== "invalid") throw error;
    await ask("push", { subscription: null });
    return "not-allowed";
  }
}

/** Resolves to whether the service worker received the test. */
async function sendTest(): Promise<boolean> {
  const channel = new BroadcastChannel("push-test");
  const arrived = new Promise<true>((resolve) => (channel.onmessage = () => resolve(true)));
  try {
    await ask("push", { test: true, delay: TEST_DELAY_S });
    for (const end = performance.now() + TEST_WAIT_MS; performance.now() < end;) {
      if (await Promise.race([arrived, pause(1000)])) return true;
      const status = await ask("push", {}).catch(() => undefined);
      if (status && !status.testing && status.state !== "on") break;
    }
    return false;
  } finally {
    channel.close();
  }
}

export interface Push {
  /** Undefined until the cluster has answered. */
  state?: PushState;
  permission?: NotificationPermission;
  /** Browsers ask for permission only during a tap. */
  enable: () => Promise<void>;
  test: () => Promise<boolean>;
}

let queue: Promise<unknown> = Promise.resolve();

const enqueue = (): Promise<PushState> => {
  const next = queue.then(synchronise);
  queue = next.catch(() => undefined);
  return next;
};

/** Calls `renew` when the service worker hears of a changed subscription. Returns a function that stops listening. */
function onSubscriptionChange(renew: (confirm: () => void) => void): () => void {
  const channel = new BroadcastChannel("push-subscription");
  channel.onmessage = ({ data }) => data === "changed" && renew(() => channel.postMessage("renewed"));
  return () => channel.close();
}

/**
 * Renews the subscription when the browser changes it, in a restored cluster, which may lack it, and when the muted chats that
 * go with it change. This also runs behind the lock screen and in the background. `epoch` is undefined while offline, and 0 without a restore.
 */
export function usePushRenewal(epoch: number | undefined): void {
  useEffect(() => {
    if (epoch === undefined) return;
    const renew = (confirm?: () => void): void =>
      void enqueue()
        .then((state) => state === "on" && confirm?.())
        .catch(() => undefined);
    if (epoch) renew();
    const stops = [onSubscriptionChange(renew), listen(({ event }) => event === "preference" && renew())];
    return () => stops.forEach((stop) => stop());
  }, [epoch]);
}

/** iOS does not announce a changed subscription, so it is checked whenever the app connects or comes to the front. */
export function usePush(online: boolean): Push {
  const [known, setKnown] = useState<Pick<Push, "state" | "permission">>({});
  const check = (): Promise<void> => enqueue().then((state) => setKnown({ state, permission: permission() }));
  useEffect(() => {
    if (!online) return;
    let due = 0;
    let allowed = permission();
    const now = (): void => {
      if (document.hidden) return;
      due = performance.now() + CHECK_MS;
      allowed = permission();
      check().catch(() => (due = 0));
    };
    const timer = setInterval(() => (performance.now() >= due || allowed !== permission()) && now(), RETRY_MS);
    const stop = onSubscriptionChange(now);
    document.addEventListener("visibilitychange", now);
    now();
    return () => {
      clearInterval(timer);
      stop();
      document.removeEventListener("visibilitychange", now);
    };
  }, [online]);
  return { ...known, enable: () => Notification.requestPermission().then(check), test: () => sendTest().finally(check) };
}
