// Where the user is in the app, and how one screen leads to another.
import type { Message, Peer } from "./device/api";

/** With no member, it is the list of pages and chats. */
export interface View {
  /** What takes the place of that list. */
  list?: "search" | "finished" | "forwarded";
  /** The search that has led to the open page or chat. */
  query?: string;
  peer?: Peer;
  /** The open page. With `list` or `peer`, Back returns there. */
  page?: { key: number; chat: string };
  /** The key of a message to show instead of the newest. */
  at?: number;
}

/** Where Back leads. */
export function parentOf({ list, query, peer, page }: View): View {
  if (list === "search" && query === undefined) return { peer, page };
  if (page) return { list, query, peer };
  return peer ? { list, query } : {};
}

/** How often Back is needed to reach the list. */
export const depthOf = (view: View): number => ((view.list ?? view.peer ?? view.page) ? 1 + depthOf(parentOf(view)) : 0);

export type Open = (peer: Peer, at?: number) => void;

/** Opens the screen of a page, of a reply's page, or of a chat message's conversation. */
export type Show = (message: Message) => void;
