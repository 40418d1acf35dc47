// What rings, what a screen reader says, and which notifications end.
import { isUnread, type Lane, type Lists, type Message } from "../device/api";
import type { Kind } from "../platform/notify";
import { LANES, senderName } from "../text";

export interface Announcement {
  tone: Lane;
  /** The notification that appears if the page is hidden or cannot play the tone. */
  kind: Kind;
  /** A screen reader says it too. The other kinds have banners or notes that are alerts. */
  spoken: boolean;
}

/** For a message that has arrived or changed. */
export function announcementsOf(message: Message): Announcement[] {
  const { acknowledged, overdue, closed, declined_here, lane, state } = message;
  if ((acknowledged && !overdue) || closed || declined_here) return [];
  const announcements: Announcement[] = [];
  if (overdue?.dismissed === false) announcements.push({ tone: "stat", kind: "overdue", spoken: false });
  if (message.delayed?.dismissed === false) announcements.push({ tone: "urgent", kind: "delayed", spoken: false });
  if (lane === "stat" && ["refused", "expired"].includes(state)) announcements.push({ tone: "stat", kind: "failed", spoken: false });
  if (isUnread(message)) announcements.push({ tone: lane, kind: lane, spoken: true });
  return announcements;
}

/** Each of these is announced once. A page rings again when it turns out to have reached nobody. */
export const occasionOf = (kind: Kind, { key, id, unreached = false }: Message): string => `${kind} ${key} ${id} ${unreached}`;

/** `discreet` leaves out the sender. */
export function spokenText(message: Message, discreet: boolean): string {
  if (message.change) return "A group has changed";
  const text = `${LANES[message.lane]} message`;
  return discreet ? text : `${text} from ${senderName(message)}`;
}

export const isTakenBack = ({ mine, recalled, withdrawn }: Message): boolean => !mine && (recalled ?? withdrawn) !== undefined;

/** The lanes whose notification no longer stands for any message. */
export function settledLanes({ chats, unacknowledged }: Lists): Lane[] {
  const lanes: Lane[] = [];
  if (!unacknowledged) lanes.push("stat");
  if (!chats.some(({ urgent }) => urgent)) lanes.push("urgent");
  if (!chats.some(({ unread }) => unread > 0)) lanes.push("routine");
  return lanes;
}
