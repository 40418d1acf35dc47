// This tab's device, and hooks that keep a component up to date with it.
import { useEffect, useRef, useState } from "preact/hooks";

import { userChat } from "./address";
import type { Overview, Peer, Person, Requests } from "./device/api";
import { type Device, DeviceError, type DeviceEvent, type DeviceOptions } from "./device/device";
import { openDevice } from "./device/open";
import { withoutReplay } from "./device/replay";
import { unsubscribe } from "./platform/notify";

const REFRESH_GAP_MS = 100;

let device: Device | undefined;
const listeners = new Set<(event: DeviceEvent) => void>();

function publish(event: DeviceEvent): void {
  for (const listener of [...listeners]) listener(event);
}

export async function start(options: Omit<DeviceOptions, "onEvent">): Promise<void> {
  device = await openDevice({
    ...options,
    onEvent: publish,
    onTakenOver() {
      options.onTakenOver();
      publish({ event: "stop" });
    },
  });
}

export function ask<Name extends keyof Requests>(name: Name, members: Requests[Name][0]): Promise<Requests[Name][1]> {
  if (!device) return Promise.reject(new DeviceError("closed", "the device is not open"));
  return device.ask({ do: name, ...members });
}

/** The overview, without a history that is still loading. */
export async function askOverview(): Promise<Overview> {
  const [state, overview] = await Promise.all([ask("state", {}), ask("overview", {})]);
  return withoutReplay(overview, state);
}

/** Reloads everything on screen, after a change that the device does not announce. */
export function refresh(): void {
  publish({ event: "refresh" });
}

export async function eraseDevice(): Promise<void> {
  await device?.erase();
  unsubscribe().catch(() => undefined);
  refresh();
}

/** Returns a function that stops listening. */
export function listen(listener: (event: DeviceEvent) => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Leaves out the traffic of the direct path, which changes nothing on screen. */
export function useEvents(listener: (event: DeviceEvent) => void): void {
  const latest = useRef(listener);
  latest.current = listener;
  useEffect(() => listen((event) => event.event !== "direct" && latest.current(event)), []);
}

export interface Loaded<Value> {
  value?: Value;
  error?: unknown;
}

/**
 * Runs `load` when `inputs` change and after each event that `stale` accepts. One load runs at a time, so a burst of
 * events costs little. The last value stays while the next one loads, or if that fails.
 */
export function useLoaded<Value>(
  load: () => Promise<Value>,
  inputs: unknown[],
  stale: (event: DeviceEvent) => boolean = () => true,
): Loaded<Value> {
  const [loaded, setLoaded] = useState<Loaded<Value>>({});
  const work = useRef({ load, running: false, again: false }).current;
  work.load = load;

  async function run(): Promise<void> {
    work.again = true;
    if (work.running) return;
    work.running = true;
    while (work.again) {
      work.again = false;
      try {
        setLoaded({ value: await work.load() });
      } catch (error) {
        setLoaded(({ value }) => ({ value, error }));
      }
      await new Promise((resolve) => setTimeout(resolve, REFRESH_GAP_MS));
    }
    work.running = false;
  }

  useEvents((event) => {
    if (stale(event)) void run();
  });
  useEffect(() => void run(), inputs);
  return loaded;
}

/** A person with their profile, as far as this device has learnt it. A new object asks the cluster again. */
export function usePerson(who: Person): Peer {
  const { person, name } = who;
  const chat = userChat(person);
  const { value } = useLoaded(
    async () => ({ ...(await ask("profile", { user: person })), chat }),
    [who],
    ({ event }) => event === "names",
  );
  return { name, ...(value?.chat === chat && value), chat };
}
