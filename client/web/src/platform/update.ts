// Registers the service worker, and switches to a version that it has downloaded.
import { useEffect, useState } from "preact/hooks";

const CHECK_MS = 3_600_000;
const RETRY_MS = 60_000;

let touched = false;
for (const type of ["pointerdown", "keydown", "input"]) addEventListener(type, () => (touched = true), { capture: true, once: true });

function activate(worker: ServiceWorker): void {
  navigator.serviceWorker.addEventListener("controllerchange", () => location.reload());
  worker.postMessage("activate");
}

/**
 * Returns a function that restarts into a new version, once there is one. A restart closes the store, and messages
 * stop until the PIN is entered. So it happens by itself only if it is `harmless` and nobody has used the page yet;
 * otherwise the version is used from the next start.
 */
export function useUpdate(harmless: boolean): (() => void) | undefined {
  const [waiting, setWaiting] = useState<ServiceWorker>();
  useEffect(() => {
    if (!("serviceWorker" in navigator)) return;
    const watch = (registration: ServiceWorkerRegistration): void => {
      const look = (): void => setWaiting((navigator.serviceWorker.controller && registration.waiting) ?? undefined);
      const follow = (): void => registration.installing?.addEventListener("statechange", look);
      registration.onupdatefound = follow;
      follow();
      look();
      registration.update().catch(() => undefined); // It fails while offline.
    };
    // The browser discards a registration whose first installation fails, so each check registers again.
    const check = (): void =>
      void navigator.serviceWorker.register("sw.js").then(watch, (error: unknown) => console.warn("No offline copy:", error));
    document.addEventListener("visibilitychange", () => document.hidden || check());
    addEventListener("online", check);
    setInterval(check, CHECK_MS);
    setInterval(() => void navigator.serviceWorker.getRegistration().then((found) => found ?? check(), check), RETRY_MS);
    check();
  }, []);
  useEffect(() => {
    if (waiting && harmless && !touched) activate(waiting);
  }, [waiting, harmless]);
  return waiting && (() => activate(waiting));
}
