// Displays wake-ups. Every push shows a notification, because Safari cancels a subscription after three that do not.
export {};
declare const self: ServiceWorkerGlobalScope;

// The gateway sends the same words for Safari to display by itself (gateway/push/request.c).
const ROUTINE = { title: "New message", body: "Open Wardpost to read it." };
const WORDS = new Map([
  ["urgent", { ...ROUTINE, title: "Urgent message" }],
  ["stat", { title: "STAT message", body: "Open Wardpost to acknowledge it." }],
  ["overdue", { title: "STAT not acknowledged", body: "Nobody has answered. Call now." }],
  ["test", { title: "Test notification", body: "Wardpost can wake this device." }],
]);

async function show(kind: string): Promise<void> {
  const { title, body } = WORDS.get(kind) ?? ROUTINE;
  const pressing = kind === "stat" || kind === "overdue";
  // A tag replaces the previous notification, and not every browser rings again for that.
  const manner = WORDS.has(kind) ? { requireInteraction: pressing } : { tag: "routine", renotify: true };
  await self.registration.showNotification(title, { body, icon: "icon-192.png", silent: false, ...manner });
  if (kind === "test") new BroadcastChannel("push-test").postMessage(kind);
}

function kindOf(event: PushEvent): string {
  try {
    return (event.data?.json() as { notification: { data: string } }).notification.data;
  } catch {
    return "routine";
  }
}

async function openApp(): Promise<void> {
  const [open] = await self.clients.matchAll({ type: "window" });
  await (open ? open.focus() : self.clients.openWindow(self.registration.scope));
}

self.addEventListener("push", (event) => event.waitUntil(show(kindOf(event))));
self.addEventListener("message", (event) => {
  const { notify } = event.data as { notify?: string };
  if (notify) event.waitUntil(show(notify));
});
self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(openApp());
});
