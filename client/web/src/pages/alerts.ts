// Which banners stand above the conversations and on the lock screen.
import { calleeOf, isForLeaver } from "../call/callee";
import { coversTold, declinedBy, refusalOf } from "../conversation/status";
import type { Chat, Lists, Message, State } from "../device/api";
import type { Push } from "../platform/push";
import { count, peerName, type Phrase, preview } from "../text";
import type { View } from "../view";
import { isRecalledAfterTaking } from "./announcements";

export interface StatAlert {
  message: Message;
  peer: Chat;
  /** Another one takes its place when it is dealt with. */
  more: boolean;
  /** It is the last message of the open conversation, which has its call button. */
  shown: boolean;
}

export interface StatAlerts {
  /** The first STAT that the user must answer. */
  unacknowledged?: StatAlert;
  /** The first that was recalled after the user took it. */
  recalled?: StatAlert;
  /** The first of the user's own that nobody has answered in time. */
  overdue?: StatAlert;
  /** The first of the user's own urgent messages that no device has taken in time. */
  delayed?: StatAlert;
  /** That overdue STAT, if another banner comes before its own. Its call button stays in view. */
  call?: Message;
  /** A conversation with an unread STAT that nothing else on the screen points to. */
  unread?: Chat;
}

function firstOf([message, next]: Message[], chats: Chat[], followed?: Chat): StatAlert | undefined {
  const peer = chats.find(({ chat }) => chat === message?.chat);
  if (!message || !peer) return undefined;
  return { message, peer, more: next !== undefined, shown: message.key === followed?.last.key };
}

/** Whether the user has left the conversation list. */
export const isWorking = ({ peer, searching }: View): boolean => peer !== undefined || searching === true;

export function statAlertsOf(lists: Lists | undefined, view: View): StatAlerts {
  const { chats = [], unacknowledged = [], overdue = [], delayed = [], taken = [] } = lists ?? {};
  const recalled = taken.filter(isRecalledAfterTaking);
  const atEnd = view.at === undefined && !view.searching;
  const followed = atEnd ? chats.find(({ chat }) => chat === view.peer?.chat) : undefined;
  // The last message of the open conversation has its own button.
  const waiting = unacknowledged.filter(({ key }) => key !== followed?.last.key);
  const unread = chats.find((chat) => chat.stat && chat.chat !== waiting[0]?.chat && chat !== followed);
  return {
    unacknowledged: firstOf(waiting, chats),
    recalled: firstOf(recalled, chats),
    overdue: firstOf(overdue, chats, followed),
    delayed: firstOf(delayed, chats, followed),
    call: waiting.length + recalled.length > 0 && overdue[0]?.key !== followed?.last.key ? overdue[0] : undefined,
    unread: isWorking(view) ? unread : undefined,
  };
}

/** Whom the banner of an overdue STAT or a delayed urgent message says to call. Where a button says that, it only names the recipient. */
export function callAdviceOf(message: Message, peer: Chat): Phrase {
  if (calleeOf(message)) return ["It is for ", peerName(peer), "."];
  if (!isForLeaver(message)) return [peer.group ? "Call somebody in " : "Call ", peerName(peer), " now."];
  const cover = message.overdue?.told.at(-1);
  return cover ? ["Call ", peerName(cover), " now."] : ["Call for help now.", "", ""];
}

/** For the banner of an overdue STAT or a delayed urgent message. */
export function overdueWordsOf(message: Message, peer: Chat): Record<"brief" | "lead" | "details" | "more", string> {
  const name = peerName(peer);
  if (message.delayed) {
    return {
      brief: `Your urgent message to ${name} has not been delivered`,
      lead: "Urgent message not delivered.",
      details: refusalOf(message),
      more: "More have not been delivered.",
    };
  }
  // The button that closes it must not be taken for that of another STAT to the same person.
  const excerpt = message.closable && `“${preview(message).replace(/^(.{32}).+/su, "$1…")}”`;
  const details = [excerpt, refusalOf(message), declinedBy(message), coversTold(message)].filter(Boolean).join(" ");
  return { brief: `Your STAT to ${name} is overdue`, lead: "STAT not acknowledged.", details, more: "More are overdue." };
}

/** What stands before the text of a STAT in its banner, from which it can be acknowledged without its notes being seen. */
export function cautionsOf({ unauthenticated, late, overtaken, recovered, claimed }: Message): string {
  const unverified = unauthenticated ? "(Sender not verified) " : "";
  const old = late || overtaken || recovered || claimed !== undefined ? "(May be old) " : "";
  return unverified + old;
}

export interface LockedAlert {
  text: string;
  look: "stat" | "calm";
}

/** What is waiting, without names or text. */
export function lockedAlertsOf(lists: Lists | undefined, unread: number): LockedAlert[] {
  const { chats = [], unacknowledged, taken } = lists ?? {};
  const stat = chats.some((chat) => chat.stat);
  const alerts: LockedAlert[] = [];
  if (unacknowledged && !stat) alerts.push({ text: "A STAT needs your acknowledgement", look: "stat" });
  if (taken?.some(isRecalledAfterTaking)) alerts.push({ text: "A STAT that you took was recalled", look: "stat" });
  if (unread === 0) return alerts;
  const text = count(unread, "unread message");
  if (stat) alerts.push({ text: `${text}, including STAT`, look: "stat" });
  else if (chats.some((chat) => chat.urgent)) alerts.push({ text: `${text}, including urgent`, look: "calm" });
  else alerts.push({ text, look: "calm" });
  return alerts;
}

/** An obstacle does not pass by itself, so it is shown at once. Any other outage is shown when it has lasted `long`. */
export const showsOutage = ({ online, obstacle }: State, long: boolean): boolean => !online && (long || obstacle !== undefined);

/** Whether the device is known not to ring while the app is closed. */
export const cannotWake = ({ state }: Push): boolean => state !== undefined && state !== "on";

/** Without push, a page that still runs in the background can notify, if it has the permission. */
export const canEnable = ({ state = "on", permission }: Push): boolean =>
  ["off", "failed", "gone"].includes(state) || (state === "unconfigured" && permission === "default");
