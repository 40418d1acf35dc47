// The second line of a page's row: the one thing that its reader most needs to know.
import { isBareForward } from "../conversation/message";
import { isUnread, type Message, type Page, type Peer } from "../device/api";
import { moment, peerName, personName } from "../text";
import { whoOf } from "./heading";
import { isAsker } from "./steps";

export interface Standing {
  who?: string;
  what?: string;
  /** It is shown instead of the rest. */
  reply?: Message;
  /** It is shown on lines of its own, because it needs its earlier heading or the text that it crossed, or must not hide the status. */
  below?: Message;
  /** The page's status is shown. */
  status?: boolean;
  /** When that began. */
  time: number;
}

const TROUBLES = ["sending", "undelivered", "withdrawn", "corrected"];
const isTroubled = ({ status }: Message): boolean => status?.failed ?? TROUBLES.includes(status?.code ?? "");

/** How far a page has come that nobody has answered. */
export function progressOf({ work: { progress, not_seen } }: Page): string | undefined {
  if (progress?.stage === "seen") return not_seen ? undefined : `Seen ${moment(progress.time)}`;
  if (progress?.stage === "sent") return `Not on ${progress.by ? "their" : "any"} phone yet`;
  return progress && "Delivered";
}

function replyOf(page: Page): Message | undefined {
  const { last_reply: last, follow_up, work } = page;
  if (last?.mine && isTroubled(last)) return last;
  if (page.lane === "stat" && !work.needs_me) return undefined; // It would hide that somebody else has taken or finished it.
  if (last && !last.mine && !isBareForward(last) && (isUnread(last) || (isAsker(page) && work.needs_me))) return last;
  return !isAsker(page) && work.needs_me && !work.not_seen ? follow_up : undefined; // It may correct the bed.
}

function lineOf(page: Page, peers: Peer[], reply?: Message): Standing {
  const { work, written: time, status } = page;
  if (isTroubled(page) || work.came_back)
    return { who: (status?.failed ?? work.came_back) ? undefined : whoOf(page, peers), status: true, time };
  if (work.owes_correction) return { what: "Open the correction", time };
  if (work.untracked ?? work.refused) return { status: true, time };
  if (reply) return { reply, time: reply.written };
  if (work.not_seen && page.headings && isAsker(page)) return { status: true, time }; // It may be the correction.
  if (work.not_seen && !progressOf(page) && !work.passing_on) {
    const reader = work.not_seen.by ? `${peerName(work.not_seen.by)} has not` : "Nobody has";
    return { what: `${reader} seen your ${isAsker(page) ? "message" : "answer"}`, time: work.not_seen.time };
  }
  const who = work.progress?.by ? `To ${peerName(work.progress.by)}` : whoOf(page, peers);
  if (work.progress) return { who, what: progressOf(page), time };
  if (work.forwarded_by) return { what: `${work.handed_over ? "Handed over" : "Forwarded"} by ${personName(work.forwarded_by)}`, time };
  if (page.as_cover && page.addressed && work.needs_me) return { who, what: `You cover for ${peerName(page.addressed)}`, time };
  const isPlain = work.needs_me && status?.code === "waiting" && !work.answered && !status.note;
  return { who: page.mine && status?.name ? undefined : who, status: !isPlain, time };
}

export function standingOf(page: Page, peers: Peer[]): Standing {
  const reply = page.last_reply?.crossed ? page.last_reply : replyOf(page);
  if (reply && (reply.crossed ?? reply.heading ?? page.work.untracked ?? page.work.refused))
    return { ...lineOf(page, peers), below: reply };
  return lineOf(page, peers, reply);
}
