// Registers the service worker, and switches to a version that it has downloaded.
import { useEffect, useState } from "preact/hooks";

import type { UpdateMoment } from "../screens/screen";

const CHECK_MS = 3_600_000;
const REFUSED_CHECK_MS = 5000;
const RETRY_MS = 60_000;
const PAUSE_MS = 10_000; // Somebody who has touched the screen since then may be typing a PIN.

let touchedAt: number | undefined;
for (const type of ["pointerdown", "keydown", "input"]) addEventListener(type, () => (touchedAt = performance.now()), { capture: true });

function activate(worker: ServiceWorker): void {
  navigator.serviceWorker.addEventListener("controllerchange", () => location.reload());
  worker.postMessage("activate");
}

/** Reloads the app, in a new version if one is waiting. */
export async function restart(): Promise<void> {
  const registration = "serviceWorker" in navigator ? await navigator.serviceWorker.getRegistration().catch(() => undefined) : undefined;
  if (registration?.waiting && navigator.serviceWorker.controller) activate(registration.waiting);
  else location.reload();
}

function useWaiting(isRefused: boolean): ServiceWorker | undefined {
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
    const end = new AbortController();
    document.addEventListener("visibilitychange", () => document.hidden || check(), end);
    addEventListener("online", check, end);
    const timers = [
      setInterval(check, isRefused ? REFUSED_CHECK_MS : CHECK_MS),
      setInterval(() => void navigator.serviceWorker.getRegistration().then((found) => found ?? check(), check), RETRY_MS),
    ];
    check();
    return () => {
      end.abort();
      timers.forEach(clearInterval);
    };
  }, [isRefused]);
  return waiting;
}

/** Returns a function that restarts into a new version, once there is one. `prepare` may put an unasked restart off. */
export function useUpdate(moment: UpdateMoment, prepare: () => boolean): (() => void) | undefined {
  const waiting = useWaiting(moment === "at-once");
  useEffect(() => {
    if (!waiting || moment === "never") return;
    const attempt = (): void => {
      const isUnused = touchedAt === undefined || (moment === "in-a-pause" && performance.now() > touchedAt + PAUSE_MS);
      if (!(isUnused || moment === "at-once") || !prepare()) return;
      clearInterval(timer);
      activate(waiting);
    };
    const timer = setInterval(attempt, 1000);
    attempt();
    return () => clearInterval(timer);
  }, [waiting, moment]);
  return waiting && (() => activate(waiting));
}
