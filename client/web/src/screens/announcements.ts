// What rings, what a screen reader says, and which notifications end.
import { areTogether } from "../conversation/album";
import { isUnread, type Lane, type Message, type Overview, type Role, type State } from "../device/api";
import type { Kind } from "../platform/notify";
import { LANES, senderName } from "../text";
import { alerting, hasStat, hasUrgent } from "./alerts";

const BURST_MS = 15_000;

type Listener = Pick<State, "user" | "off_duty"> & { roles?: Role[] };

export interface Alarm {
  tone: Lane;
  /** The notification that accompanies the tone. */
  kind: Kind;
  key: number;
}

/** Each rings once, when it begins. A STAT that awaits the user rings as a message does, and the device reminds of it. */
export function alarmsOf(overview?: Overview): Alarm[] {
  const calls = alerting(overview, "call").map(({ key, lane, state, status, unopened, returned, work }): Alarm => {
    if (unopened ?? returned) return { tone: "urgent", kind: "delayed", key }; // As the cluster's push for it.
    if (lane === "stat") return { tone: "stat", kind: state === "refused" || state === "expired" ? "failed" : "overdue", key };
    if (work?.came_back) return { tone: "urgent", kind: "returned", key };
    return { tone: "urgent", kind: status?.code === "unanswered" ? "unanswered" : "delayed", key };
  });
  const changes = alerting(overview, "changed").map(({ key }): Alarm => ({ tone: "urgent", kind: "changed", key }));
  // A Can't comes with a text, which rings.
  const returns = overview?.pages.filter(({ work }) => work.came_back && work.came_back !== "declined" && !work.alert) ?? [];
  const refusals = overview?.pages.filter(({ work }) => work.refused && work.alert !== "call") ?? [];
  return [
    ...calls,
    ...changes,
    ...refusals.map(({ key }): Alarm => ({ tone: "urgent", kind: "refused", key })),
    ...returns.map(({ key }): Alarm => ({ tone: "routine", kind: "returned", key })),
  ];
}

const isForwardTo = ({ forwarded_to = [] }: Message, user: string): boolean => forwarded_to.some(({ person }) => person === user);

/** Whether a routine message rings for somebody who is off duty. */
function isWork({ addressed, unreached, service }: Message, { roles = [] }: Listener, page?: Message): boolean {
  if (service) return service.kind !== "role-ended";
  const aboutOwnRole = roles.some(({ chat }) => chat === page?.addressed?.chat);
  return addressed !== undefined || unreached === true || page?.work?.hand_over !== undefined || aboutOwnRole;
}

/** The priority with which a message rings when it arrives or changes, if it does. `page` is the one that it replies to. */
export function toneOf(message: Message, listener: Listener, page?: Message): Lane | undefined {
  const { lane, passed_by, work } = message;
  if (!isUnread(message) || work?.alert === "changed") return undefined;
  if (work?.alert === "answer" || work?.unseen) return "stat";
  if (message.correction && page?.work?.owes_correction) return page.work.alert === "answer" ? "stat" : "urgent";
  if (message.forwarded_to && page?.work?.forwarded_by && page.work.alert === "answer") return undefined; // The STAT itself rings.
  if (page && lane === "routine" && areTogether(message, page)) return undefined; // The page itself rings.
  if (work && !work.open && !work.untaken) return undefined;
  // A forward rings for the page and the replies that it brings. Only those that follow a Take come alone.
  if (passed_by && (page?.work?.hand_over !== "forward" || page.passed_by)) return undefined;
  // A forward's note may be routine, but it rings its reader as the page would.
  if (page && isForwardTo(message, listener.user)) return page.lane === "routine" ? lane : "urgent";
  if (lane === "stat") return work?.open ? "stat" : undefined;
  return lane === "urgent" || !listener.off_duty || isWork(message, listener, page) ? lane : undefined;
}

/** Each of these is announced once. A page rings again when it turns out to have reached nobody, and when its real text replaces
 * a false one. Replies that are passed on ring together. */
export function occasionOf({ key, id, page_key, passed_by, unreached = false, recalled, replaced }: Message): string {
  if (recalled) return `${key} recalled`;
  if (replaced) return `${key} replaced ${unreached}`;
  return page_key && passed_by ? `${page_key} ${passed_by.person}` : `${key} ${id} ${unreached}`;
}

/** The notification for a change of shift, unless the message brings an urgent page or STAT that nobody has taken. */
export function shiftKindOf({ service, forwarded_to }: Message, page?: Message): Kind | undefined {
  if (service?.kind === "role" || service?.kind === "role-ended") return "role";
  if (!forwarded_to || !page?.work?.handed_over) return undefined;
  return page.lane === "routine" || !page.work.untaken || page.work.side === "asker" ? "hand-over" : undefined;
}

/** A hand-over is the notice about the role and a forward for each page. */
const isHandOver = (message: Message, user: string): boolean => message.service?.kind === "role" || isForwardTo(message, user);

/** A page below STAT that had been waiting for somebody else, or for this device. At a change of shift there can be dozens. */
function isBacklog({ work, lane, service, written, received = written }: Message): boolean {
  const sent = service && "time" in service ? (service.time ?? written) : written;
  return work !== undefined && lane !== "stat" && received - sent >= BURST_MS;
}

/** The sound that stands for a hand-over and its backlog. */
export interface Burst {
  at: number;
  tone: Lane;
}

/** Whether a message that would ring as `next` says does so, and the burst afterwards. */
export function burstWith(burst: Burst | undefined, message: Message, user: string, next: Burst): [boolean, Burst | undefined] {
  if (next.tone === "stat" || !(isHandOver(message, user) || isBacklog(message))) return [true, burst];
  const isCovered = burst && Math.abs(next.at - burst.at) < BURST_MS && (burst.tone === "urgent" || next.tone === "routine");
  return isCovered ? [false, burst] : [true, next];
}

/** `discreet` leaves out the sender. */
export function spokenText(message: Message, discreet: boolean): string {
  if (message.change) return "A group has changed";
  const text = `${LANES[message.lane]} message`;
  return discreet ? text : `${text} from ${senderName(message)}`;
}

export const isTakenBack = ({ mine, recalled, withdrawn }: Message): boolean => !mine && (recalled ?? withdrawn) !== undefined;

/** The number in the title and on the icon, which leaves out muted chats. */
export function unreadCount({ unread }: Pick<State, "unread">, overview?: Overview): number {
  const muted = overview?.chats.reduce((sum, chat) => sum + (chat.muted_until ? chat.unread : 0), 0) ?? 0;
  return Math.max(unread - muted, 0);
}

/** The lanes whose notification no longer stands for any message. */
export function settledLanes(overview: Overview): Lane[] {
  const lanes: Lane[] = [];
  if (!hasStat(overview)) lanes.push("stat");
  if (!hasUrgent(overview)) lanes.push("urgent");
  if (![...overview.pages, ...overview.chats.filter((chat) => !chat.muted_until)].some(({ unread }) => unread)) lanes.push("routine");
  return lanes;
}
