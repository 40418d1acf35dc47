// What the pages know of the device core, which runs in a worker. Requests, replies and events are the agent's
// (docs/reference/agent.md). open.ts implements this contract; the code of the workers is in worker/.

export type Request = { do: string } & Record<string, unknown>;

/** A line of the agent's `watch`. After `restart`, the worker is new, the store is closed, and events were lost. */
export type DeviceEvent = { event: string } & Record<string, unknown>;

/**
 * A refused request. `slug` is the agent's, or one of these:
 * - `unsupported`: the browser lacks a feature or denies storage, as some private modes do.
 * - `busy`: another tab has the device.
 * - `closed`: the worker ended before it replied, so the request may have taken effect.
 */
export class DeviceError extends Error {
  constructor(
    readonly slug: string,
    message: string,
  ) {
    super(message);
  }
}

export interface Device {
  /** Resolves to the reply without `n`, or rejects with a DeviceError. */
  ask(request: Request): Promise<unknown>;
  /** Deletes the identity, keys and messages. The device then reports `enrolled: false`. */
  erase(): Promise<void>;
}

export interface DeviceOptions {
  /** Takes the device from another tab instead of failing with `busy`. */
  takeOver: boolean;
  /** Erases the device first. It is the way out when opening fails with `corrupt`. */
  erase?: boolean;
  onEvent(event: DeviceEvent): void;
  /** Another tab took the device. This one's worker has ended and every request now fails. */
  onTakenOver(): void;
}

/** The type of `openDevice` in open.ts. It rejects with a DeviceError. */
export type OpenDevice = (options: DeviceOptions) => Promise<Device>;
