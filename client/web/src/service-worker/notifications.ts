// Displays wake-ups. Every push shows a notification, because Safari cancels a subscription after three that do not.
//
// Android drops an app's notifications beyond about 24. So each STAT keeps one however often it rings, and so does each
// other kind.
export {};
declare const self: ServiceWorkerGlobalScope;

const RENEWAL_WAIT_MS = 10_000;

interface Words {
  title: string;
  body: string;
}

// A push brings its own words, which Safari displays by itself (gateway/push/wording.c). These are for a running app.
const ROUTINE = { title: "New message", body: "Open Wardpost to read it." };
const WORDS = new Map<string, Words>([
  ["urgent", { ...ROUTINE, title: "Urgent message" }],
  ["stat", { title: "STAT message", body: "Open Wardpost to acknowledge it." }],
  ["overdue", { title: "STAT not acknowledged", body: "Nobody has answered. Call now." }],
  ["delayed", { title: "Urgent message not answered", body: "Open Wardpost to see whom to call." }],
  ["returned", { title: "A page has come back to you", body: "Open Wardpost to ask somebody else." }],
  ["hand-over", { title: "Pages handed over to you", body: "Open Wardpost to review and take them." }],
  ["role", { title: "Your role has changed", body: "Open Wardpost to see your roles and pages." }],
  ["unsent-page", { title: "Page or reply not sent yet", body: "Keep Wardpost open until it is sent." }],
  ["unanswered", { title: "Page not answered", body: "Nobody has taken it. Call now." }],
  ["changed", { title: "Page withdrawn or corrected", body: "Open Wardpost to see which." }],
  ["unsent", { title: "STAT not sent yet", body: "Keep Wardpost open until it is sent, or call." }],
  ["refused", { title: "Reply not delivered", body: "Open Wardpost to see what to do." }],
  ["failed", { title: "STAT not delivered", body: "It will not arrive. Call now." }],
  ["reopen", { title: "Open Wardpost", body: "Until you do, messages may not ring on this device." }],
  ["ending", { title: "Your session ends soon", body: "Open Wardpost to hand over, or to sign in again." }],
]);
/** A notification of any other kind stays on the screen until somebody deals with it. */
const PASSING = ["routine", "urgent", "hand-over", "role", "recalled", "ended", "test"];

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

async function show(cause: Cause, { title, body } = WORDS.get(cause.kind) ?? ROUTINE): Promise<void> {
  const { kind, name, pushed } = cause;
  const stays = !PASSING.includes(kind);
  // Without `renotify`, a tag would replace the previous notification silently.
  const replaces = "renotify" in Notification.prototype;
  if (stays || !replaces) await close((other) => other.kind === kind && (other.pushed !== pushed || (!replaces && other.name === name)));
  if (kind === "ended") await close((other) => other.kind === "stat");
  const manner = { requireInteraction: stays, ...(replaces && { tag: name ?? kind, renotify: true }) };
  const data = { ...cause, at: Date.now() };
  await self.registration.showNotification(title, { body, icon: "icon-192.png", silent: false, data, ...manner });
  if (kind === "test") new BroadcastChannel("push-test").postMessage(kind);
}

let queue: Promise<unknown> = Promise.resolve();

/** Keeps the order, so that a withdrawal finds the notification that was requested just before it. */
function inTurn(work: () => Promise<void>): Promise<void> {
  const done = queue.then(work);
  queue = done.catch(() => undefined);
  return done;
}

function read(event: PushEvent): [Cause, Words?] {
  try {
    const { notification, tag } = event.data?.json() as { notification: Words & { data: string }; tag?: string };
    return [{ kind: notification.data, name: tag, pushed: true }, notification.title ? notification : undefined];
  } catch {
    return [{ kind: "routine", pushed: true }];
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

/** Tells the page what was tapped (platform/tapped.ts). */
async function openApp(data: Partial<Cause & { at: number }> | null): Promise<void> {
  const tapped = [data?.kind, data?.at, data?.key].join();
  // Help is in the same scope, and a tap on a STAT must not bring that to the front.
  const windows = await self.clients.matchAll({ type: "window" });
  const open = windows.find(({ url }) => !url.startsWith(`${self.registration.scope}help`));
  open?.postMessage({ tapped });
  await (open ? open.focus() : self.clients.openWindow(`${self.registration.scope}#notification=${tapped}`));
}

self.addEventListener("push", (event) => event.waitUntil(inTurn(() => show(...read(event)))));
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
  event.waitUntil(openApp(event.notification.data as Cause | null));
});
