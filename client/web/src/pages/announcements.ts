// What rings, what a screen reader says, and which notifications end.
import { isUnread, type Lane, type Lists, type Message, type Role, type State } from "../device/api";
import type { Kind } from "../platform/notify";
import { LANES, senderName } from "../text";

export interface Announcement {
  tone: Lane;
  /** The notification that appears if the page is hidden or cannot play the tone. */
  kind: Kind;
  /** A screen reader says it too. The other kinds have banners or notes that are alerts. */
  spoken: boolean;
}

export const isRecalledAfterTaking = ({ taken, lane, recalled, withdrawn }: Message): boolean =>
  taken === true && lane === "stat" && (recalled !== undefined || withdrawn?.reason === "recalled");

/** Whether a routine message rings for somebody who is off duty. */
function isWork({ addressed, unreached, service }: Message, { roles = [] }: Listener, page?: Message): boolean {
  if (service) return service.kind !== "role-ended";
  const aboutOwnRole = roles.some(({ chat }) => chat === page?.addressed?.chat);
  return addressed !== undefined || unreached === true || page?.taken === true || aboutOwnRole;
}

/** The priority with which an unread message rings, if it does. Only a STAT that can be answered gets a notification that stays. */
function alertLane(message: Message, listener: Listener, page?: Message): Lane | undefined {
  const { lane, passed_by, acknowledgeable, withdrawn } = message;
  if (passed_by && !acknowledgeable) {
    if (withdrawn?.reason === "replaced") return "urgent";
    // A forward or a STAT rings for the thread that it brings. Only replies that follow an acknowledgement come alone.
    if (!page?.taken || !page.takers?.some(({ person }) => person === listener.user)) return undefined;
  }
  if (lane !== "routine") return lane;
  return !listener.off_duty || isWork(message, listener, page) ? lane : undefined;
}

type Listener = Pick<State, "user" | "off_duty"> & { roles?: Role[] };

/** For a message that has arrived or changed. `page` is that of its thread, if it is a reply. */
export function announcementsOf(message: Message, listener: Listener, page?: Message): Announcement[] {
  const { acknowledged, overdue, closed, declined_here, lane, state } = message;
  if (isRecalledAfterTaking(message)) return [{ tone: "urgent", kind: "recalled", spoken: false }];
  if ((acknowledged && !overdue) || closed || declined_here) return [];
  const announcements: Announcement[] = [];
  if (overdue?.dismissed === false) announcements.push({ tone: "stat", kind: "overdue", spoken: false });
  if (message.delayed?.dismissed === false) announcements.push({ tone: "urgent", kind: "delayed", spoken: false });
  if (lane === "stat" && ["refused", "expired"].includes(state)) announcements.push({ tone: "stat", kind: "failed", spoken: false });
  const tone = isUnread(message) && alertLane(message, listener, page);
  if (tone) announcements.push({ tone, kind: tone, spoken: true });
  return announcements;
}

/** Each of these is announced once. A page rings again when it turns out to have reached nobody. Replies that are passed on ring together. */
export function occasionOf(kind: Kind, { key, id, page, passed_by, unreached = false }: Message): string {
  return page && passed_by ? `${kind} ${page.id} ${passed_by.person}` : `${kind} ${key} ${id} ${unreached}`;
}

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
