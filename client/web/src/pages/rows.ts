// The rows of the conversation list: their order and their marks.
import type { Chat, Lane } from "../device/api";

export interface ChatRow {
  chat: Chat;
  style: "" | "unread" | "unread stat";
  /** The highest priority among the unread messages, unless it is routine. */
  priority?: Exclude<Lane, "routine">;
}

function rowOf(chat: Chat): ChatRow {
  if (chat.stat) return { chat, style: "unread stat", priority: "stat" };
  return { chat, style: chat.unread ? "unread" : "", priority: chat.urgent ? "urgent" : undefined };
}

/** Conversations with an unread STAT come first. Otherwise the device's order stays, which is newest first. */
export const rowsOf = (chats: Chat[]): ChatRow[] => [...chats].sort((one, other) => Number(other.stat) - Number(one.stat)).map(rowOf);

/** The chats that have a draft but no message yet. */
export const draftsOnly = (drafts: string[], chats: Chat[]): string[] =>
  drafts.filter((draft) => !chats.some(({ chat }) => chat === draft));

export const draftTag = (lane: Lane): string => (lane === "stat" ? "Unsent STAT draft" : "Draft");
