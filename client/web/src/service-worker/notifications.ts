// Displays wake-ups. Every push shows a notification, because Safari cancels a subscription after three that do not.
//
// Android drops an app's notifications beyond about 24. So each STAT keeps one however often it rings, and so does each
// other kind.
export {};
declare const self: ServiceWorkerGlobalScope;

const RENEWAL_WAIT_MS = 10_000;
const BURST_MS = 15_000;

// The gateway sends the same words for Safari to display by itself (gateway/push/wording.c). Only the app uses the last six.
const ROUTINE = { title: "New message", body: "Open Wardpost to read it." };
const WORDS = new Map<string, { title: string; body: string; stays?: true }>([
  ["urgent", { ...ROUTINE, title: "Urgent message" }],
  ["stat", { title: "STAT message", body: "Open Wardpost to acknowledge it.", stays: true }],
  ["overdue", { title: "STAT not acknowledged", body: "Nobody has answered. Call now.", stays: true }],
  ["delayed", { title: "Urgent message not answered", body: "Open Wardpost to see whom to call.", stays: true }],
  ["resend", { title: "Message not delivered", body: "Open Wardpost to send it again.", stays: true }],
  ["recalled", { title: "STAT taken back", body: "Open Wardpost to see which." }],
  ["ended", { title: "STAT taken back", body: "No STAT is waiting for you." }],
  ["test", { title: "Test notification", body: "Wardpost can wake this device." }],
  ["unanswered", { title: "Page not answered", body: "Nobody has taken it. Call now.", stays: true }],
  ["changed", { title: "Page withdrawn or corrected", body: "Open Wardpost to see which.", stays: true }],
  ["unsent", { title: "STAT not sent yet", body: "Keep Wardpost open until it is sent, or call.", stays: true }],
  ["failed", { title: "STAT not delivered", body: "It will not arrive. Call now.", stays: true }],
  ["reopen", { title: "Open Wardpost", body: "Until you do, messages may not ring on this device.", stays: true }],
  ["ending", { title: "Your session ends soon", body: "Open Wardpost to hand over, or to sign in again.", stays: true }],
]);

interface Cause {
  kind: string;
  /** Tells one STAT from another. A push and a page have different names for the same one. */
  name?: string;
  pushed: boolean;
  /** The message, which only a page knows. */
  key?: number;
}

async function close(matches: (cause: Partial<Cause>) => boolean): Promise<void> {
  for (const shown of await self.registration.getNotifications().catch(() => []))
    if (matches((shown.data as Cause | null) ?? {})) shown.close();
}

/** When a push last rang as urgent. A tap ends the burst that it began. */
let rang = 0;

/** A hand-over causes several pushes, which name no message. So those below STAT that closely follow an urgent one are silent. */
function isInBurst({ kind, pushed }: Cause): boolean {
  if (!pushed || (kind !== "urgent" && kind !== "routine")) return false;
  if (Math.abs(Date.now() - rang) < BURST_MS) return true;
  if (kind === "urgent") rang = Date.now();
  return false;
}

async function show(cause: Cause): Promise<void> {
  const { kind, name, pushed } = cause;
  const { title, body, stays = false } = WORDS.get(kind) ?? { ...ROUTINE, stays: false };
  // Without `renotify`, a tag would replace the previous notification silently.
  const replaces = "renotify" in Notification.prototype;
  if (stays || !replaces) await close((other) => other.kind === kind && (other.pushed !== pushed || (!replaces && other.name === name)));
  if (kind === "ended") await close((other) => other.kind === "stat");
  const silent = isInBurst(cause);
  const manner = { requireInteraction: stays, ...(replaces && { tag: name ?? kind, renotify: !silent }) };
  const data = { ...cause, at: Date.now() };
  await self.registration.showNotification(title, { body, icon: "icon-192.png", silent, data, ...manner });
  if (kind === "test") new BroadcastChannel("push-test").postMessage(kind);
}

let queue: Promise<unknown> = Promise.resolve();

/** Keeps the order, so that a withdrawal finds the notification that was requested just before it. */
function inTurn(work: () => Promise<void>): Promise<void> {
  const done = queue.then(work);
  queue = done.catch(() => undefined);
  return done;
}

/** Gateways and routers of 0.2.0 send no tag. */
function causeOf(event: PushEvent): Cause {
  try {
    const { notification, tag } = event.data?.json() as { notification: { data: string }; tag?: string };
    return { kind: notification.data, name: tag, pushed: true };
  } catch {
    return { kind: "routine", pushed: true };
  }
}

/** Only a page has the keys to give the cluster a new subscription (platform/push.ts). If none does, the user must open one. */
async function renewSubscription(): Promise<void> {
  const channel = new BroadcastChannel("push-subscription");
  const renewed = await new Promise<boolean>((resolve) => {
    channel.onmessage = ({ data }) => data === "renewed" && resolve(true);
    channel.postMessage("changed");
    setTimeout(resolve, RENEWAL_WAIT_MS, false);
  });
  channel.close();
  if (!renewed) await inTurn(() => show({ kind: "reopen", pushed: false }));
}

/** Tells the page what was tapped (platform/tapped.ts). A notification of release 0.2.0 has no data. */
async function openApp(data: Partial<Cause & { at: number }> | null): Promise<void> {
  const tapped = [data?.kind, data?.at, data?.key].join();
  // Help is in the same scope, and a tap on a STAT must not bring that to the front.
  const windows = await self.clients.matchAll({ type: "window" });
  const open = windows.find(({ url }) => !url.startsWith(`${self.registration.scope}help`));
  open?.postMessage({ tapped });
  await (open ? open.focus() : self.clients.openWindow(`${self.registration.scope}#notification=${tapped}`));
}

self.addEventListener("push", (event) => event.waitUntil(inTurn(() => show(causeOf(event)))));
self.addEventListener("pushsubscriptionchange", (event) => event.waitUntil(renewSubscription()));
self.addEventListener("message", (event) => {
  const { notify, key, withdraw } = event.data as { notify?: string; key?: number; withdraw?: string };
  const name = notify === "stat" || notify === "overdue" ? `${notify}-key-${key}` : undefined;
  if (notify) event.waitUntil(inTurn(() => show({ kind: notify, name, key, pushed: false })));
  const meant = (other: Partial<Cause>): boolean => (key === undefined ? other.kind === withdraw : other.name === `${withdraw}-key-${key}`);
  if (withdraw) event.waitUntil(inTurn(() => close(meant)));
});
self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  rang = 0;
  event.waitUntil(openApp(event.notification.data as Cause | null));
});
