// Which message a tapped notification stands for. A push names only a kind.
import { isUnread, type Lane, type Message, type Overview } from "../device/api";
import type { Tapped } from "../platform/tapped";
import { forwardedIn } from "../roles/handover";
import { alerting } from "./alerts";

export interface Target {
  message?: Message;
  /** No message that arrives later can be a better match. */
  sure: boolean;
}

/**
 * The message of a push was not on the device when its notification appeared, so it is one that has arrived since. Older
 * unread messages never count: opening one would mark it as read. Only an open STAT rings again, and so may be meant.
 */
export function targetOf({ kind, at, key, clockOffset = 0 }: Tapped, overview: Overview): Target {
  const { pages, chats, delayed = [] } = overview;
  const all = [
    ...pages.flatMap((page) => [page, page.last_reply ?? page]),
    ...delayed,
    ...chats.filter((chat) => !chat.muted_until).map(({ last }) => last),
  ];
  const handedOver = forwardedIn(pages).map((page) => page.key);
  // A hand-over is taken from the list, which is also where a new role is shown.
  const found = (message: Message): Target => {
    const listed = message.service?.kind === "role" || (handedOver.length > 1 && handedOver.includes(message.page_key ?? message.key));
    return { message: listed ? undefined : message, sure: true };
  };
  if (kind === "hand-over" || kind === "role") return { sure: true };
  const named = all.find((message) => message.key === key);
  if (named) return found(named);
  if (kind === "recalled" || kind === "changed") return { message: alerting(overview, "changed")[0], sure: false };
  if (kind === "returned") return { message: pages.find(({ work }) => work.came_back), sure: false };
  const isDelayed = ({ lane, unopened, returned }: Message): boolean => lane !== "stat" || (unopened ?? returned) !== undefined;
  if (kind === "delayed") return { message: alerting(overview, "call").find(isDelayed), sure: false };
  if (kind === "overdue" || kind === "failed")
    return { message: alerting(overview, "call").find(({ lane }) => lane === "stat"), sure: false };

  const fresh = all.filter((message) => isUnread(message) && (message.received ?? 0) >= at + clockOffset);
  const inLane = (lane: Lane): Message | undefined => fresh.find((message) => message.lane === lane);
  const arrived = kind ? inLane(kind as Lane) : (inLane("stat") ?? inLane("urgent") ?? inLane("routine"));
  if (arrived) return found(arrived);
  if (kind === "urgent") return { message: alerting(overview, "correction")[0], sure: false };
  return { message: kind === "stat" ? (alerting(overview, "answer")[0] ?? alerting(overview, "unseen")[0]) : undefined, sure: false };
}
