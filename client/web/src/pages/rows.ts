// The rows of the conversation list: their order and their marks.
import { userChat } from "../address";
import { takerPhrase } from "../conversation/message";
import { awaitedReaders, names, takerOf } from "../conversation/status";
import { type Chat, hasFailed, isUnread, type Lane, type Lists, type Message } from "../device/api";
import { type Phrase, senderName } from "../text";

/** A message that keeps its conversation at the top of the list. */
export interface OpenItem {
  message: Message;
  why: string;
  look: "stat" | "urgent" | "";
  offersDone?: boolean;
}

export interface ChatRow {
  chat: Chat;
  style: "" | "unread" | "unread stat";
  /** The highest priority among the unread messages, unless it is routine. */
  priority?: Exclude<Lane, "routine">;
  items: OpenItem[];
}

const WITHDRAWN = { recalled: "Recalled", cancelled: "Cancelled", replaced: "Replaced" };

const incomingItem = (message: Message): OpenItem =>
  takerOf(message) ? { message, why: "Taken by a cover", look: "" } : { message, why: "Needs your answer", look: "stat" };

function takenItem(message: Message): OpenItem {
  const ending = message.recalled ? "recalled" : message.withdrawn?.reason;
  if (ending) return { message, why: WITHDRAWN[ending], look: "urgent", offersDone: true };
  if (!message.handed_on) return { message, why: "Not done yet", look: "", offersDone: !isUnread(message) };
  // Only the device that forwarded it knows to whom.
  return { message, why: message.passed_to ? `Passed on to ${names(message.passed_to)}` : "Passed on", look: "", offersDone: true };
}

function ownItem(message: Message): OpenItem {
  if (message.overdue) return { message, why: "Your STAT is overdue", look: "urgent" };
  if (message.delayed) return { message, why: hasFailed(message) ? "Not delivered" : "Delayed", look: "urgent" };
  const awaited = awaitedReaders(message);
  if (awaited.length > 0 && !message.closable) return { message, why: `Not yet read by ${names(awaited)}`, look: "" };
  return { message, why: message.lane === "stat" ? "Your STAT is open" : "No answer yet", look: "" };
}

function rowOf(chat: Chat, lists: Lists): ChatRow & { rank: number } {
  const here = (messages: Message[] = []): Message[] => messages.filter((message) => message.chat === chat.chat);
  const incoming = here(lists.unacknowledged).map(incomingItem);
  const taken = here(lists.taken).map(takenItem);
  const own = [lists.overdue, lists.awaiting, lists.delayed, lists.unanswered].flatMap(here).map(ownItem);
  const items = [...incoming, ...taken, ...own].filter(
    ({ message }, index, all) => all.findIndex((other) => other.message.key === message.key) === index,
  );
  const rank = [chat.stat || incoming.length > 0, chat.urgent, taken.length > 0, own.length > 0, true].indexOf(true);
  if (chat.stat) return { chat, style: "unread stat", priority: "stat", items, rank };
  return { chat, style: chat.unread ? "unread" : "", priority: chat.urgent ? "urgent" : undefined, items, rank };
}

/**
 * First come open or unread STATs, then unread urgent messages, pages that are not done, and the user's own that wait for
 * an answer. Within each of these, and after them, the device's order stays, which is newest first.
 */
export const rowsOf = (lists: Lists): ChatRow[] =>
  lists.chats.map((chat) => rowOf(chat, lists)).sort((one, other) => one.rank - other.rank);

export const previewedOf = ({ preview, last }: Chat): Message => preview ?? last;

/** Who wrote an incoming message, unless the name of its conversation says that. */
export const writerOf = (message: Message): string | undefined =>
  message.mine || message.change || message.chat === userChat(message.from) ? undefined : senderName(message);

/** One sentence for each person other than `user` who has taken a page that is not done. */
export function takersOf(message: Message, user: string): Phrase[] {
  const first = takerOf(message);
  const takers = message.takers ?? (first ? [first] : []);
  if (message.done ?? message.recalled) return [];
  return takers
    .filter(({ person }) => person !== user)
    .map((taker) => takerPhrase({ ...taker, by: taker.person === first?.person ? first.by : undefined }));
}

/** What is unread outside the open conversation. */
export function unreadElsewhere(chats: Chat[], current: string): { count: number; lane: Lane } {
  const others = chats.filter(({ chat }) => chat !== current);
  const count = others.reduce((sum, { unread }) => sum + unread, 0);
  if (others.some(({ stat }) => stat)) return { count, lane: "stat" };
  return { count, lane: others.some(({ urgent }) => urgent) ? "urgent" : "routine" };
}

/** The chats that have a draft but no message yet. */
export const draftsOnly = (drafts: string[], chats: Chat[]): string[] =>
  drafts.filter((draft) => !chats.some(({ chat }) => chat === draft));

export const draftTag = (lane: Lane): string => (lane === "stat" ? "Unsent STAT draft" : "Draft");
