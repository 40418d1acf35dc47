// The messages between the page (open.ts) and its workers.

/** Every request has a number of its own, which its reply repeats. The first is the worker's start. */
export const START = 1;
/** The number of a line that is an event. */
export const EVENT = 0;

export type ToWorker =
  | { kind: "start"; module: WebAssembly.Module; deviceName: string; erase: boolean }
  | { kind: "request"; number: number; json: string }
  | { kind: "hashed"; hash: Uint8Array | null }
  | { kind: "hurry" };

export type FromWorker =
  { kind: "line"; number: number; json: string } | { kind: "hash"; pin: string; salt: Uint8Array } | { kind: "crashed"; why: string };

/** The Argon2 worker answers with the hash, or with null. */
export interface HashJob {
  module: WebAssembly.Module;
  pin: string;
  salt: Uint8Array;
}
