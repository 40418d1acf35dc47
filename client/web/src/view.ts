// Where the user is in the app, and how a page leads elsewhere.
import type { Peer } from "./device/api";

/** With no member, it is the conversation list. */
export interface View {
  searching?: boolean;
  peer?: Peer;
  /** The key of a message to show instead of the newest. */
  at?: number;
}

export type Open = (peer: Peer, at?: number) => void;
