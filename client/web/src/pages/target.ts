// Which message a tapped notification stands for. A push names only a kind.
import type { Chat, Lists, Message } from "../device/api";
import type { Tapped } from "../platform/tapped";

export interface Target {
  message?: Message;
  /** No message that arrives later can be a better match. */
  sure: boolean;
}

/**
 * The message of a push was not on the device when its notification appeared, so it is one that has arrived since. Older
 * unread messages never count: opening one would mark it as read. Only an open STAT rings again, and so may be meant.
 */
export function targetOf({ kind, at, key, clockOffset = 0 }: Tapped, lists: Lists): Target {
  const { chats, unacknowledged = [], overdue = [], delayed = [] } = lists;
  const lasts = chats.map(({ last }) => last);
  const named = [...unacknowledged, ...overdue, ...delayed, ...lasts].find((message) => message.key === key);
  if (named || kind === "failed") return { message: named, sure: true };
  if (kind === "overdue") return { message: overdue[0], sure: false };
  if (kind === "delayed") return { message: delayed[0], sure: false };

  const isNew = ({ received = 0 }: Message): boolean => received >= at + clockOffset;
  const fresh = chats.filter(({ last }) => isNew(last));
  const lastOf = (wanted: (chat: Chat) => boolean): Message | undefined => fresh.find(wanted)?.last;
  const stat = unacknowledged.find(isNew) ?? lastOf((chat) => chat.stat || chat.last.lane === "stat");
  const urgent = lastOf((chat) => chat.urgent || chat.last.lane === "urgent");
  const routine = lastOf((chat) => chat.last.lane === "routine") ?? lastOf((chat) => chat.unread > 1);
  const arrived = kind ? { stat, urgent, routine }[kind] : (stat ?? urgent ?? routine);
  if (arrived) return { message: arrived, sure: true };
  return { message: kind === "stat" ? unacknowledged[0] : undefined, sure: false };
}
