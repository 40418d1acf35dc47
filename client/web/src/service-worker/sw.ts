// Keeps one complete version of the app, so that it opens without a network. It never sees keys or messages.
//
// A new version is cached in full and then waits. The page activates it when a reload interrupts nobody.
import "./notifications";

declare const self: ServiceWorkerGlobalScope;

const CACHE_PREFIX = "wardpost-";
const CACHE = CACHE_PREFIX + APP_VERSION;
const CONFIG = "config.json";
const POLICY = "content-security-policy";
const CONFIG_WAIT_MS = 1500;

/** `integrity` makes it fail if the server's files change meanwhile, or if a proxy answers in its place. */
const storeFiles = (cache: Cache, mode: RequestCache): Promise<void> =>
  cache.addAll(Object.entries(APP_FILES).map(([name, integrity]) => new Request(name, { cache: mode, integrity })));

/** Stores the gateways' addresses. A 404 is stored too, because it means "use this origin". */
async function refreshConfig(cache: Cache): Promise<Response> {
  const response = await fetch(CONFIG, { cache: "no-store" });
  // A Wi-Fi sign-in page or a proxy's error must not replace working addresses.
  if (response.status !== 404) await response.clone().json();
  if (!response.ok && response.status !== 404) throw new Error(`${CONFIG}: status ${response.status}`);
  // The files are stored with their content security policy, which may name the gateways. If storing them fails, the
  // policies still differ the next time. A 404 need not come with the files' policy, so there only a change counts.
  const known = await cache.match(response.ok ? "index.html" : CONFIG);
  if (known && known.headers.get(POLICY) !== response.headers.get(POLICY)) await storeFiles(cache, "reload").catch(() => undefined);
  await cache.put(CONFIG, response.clone());
  return response;
}

async function install(): Promise<void> {
  const cache = await caches.open(CACHE);
  await storeFiles(cache, "no-cache");
  await refreshConfig(cache);
}

async function activate(): Promise<void> {
  for (const name of await caches.keys()) if (name.startsWith(CACHE_PREFIX) && name !== CACHE) await caches.delete(name);
  await self.clients.claim();
}

async function respond(event: FetchEvent, name: string): Promise<Response> {
  const cache = await caches.open(CACHE);
  const cached = await cache.match(name);
  if (name !== CONFIG) return cached ?? fetch(event.request);
  const fresh = refreshConfig(cache);
  if (!cached) return fresh;
  const best = fresh.catch(() => cached);
  event.waitUntil(best);
  return Promise.race([best, new Promise<Response>((resolve) => setTimeout(resolve, CONFIG_WAIT_MS, cached))]);
}

self.addEventListener("install", (event) => event.waitUntil(install()));
self.addEventListener("activate", (event) => event.waitUntil(activate()));
self.addEventListener("message", (event) => {
  if (event.data === "activate") event.waitUntil(self.skipWaiting());
});
self.addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  const address = origin + pathname;
  if (event.request.method !== "GET" || !address.startsWith(self.registration.scope)) return;
  const name = address.slice(self.registration.scope.length) || "index.html";
  if (name === CONFIG || Object.hasOwn(APP_FILES, name)) event.respondWith(respond(event, name));
});
