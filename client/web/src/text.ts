// How names, times and people's text are shown.
import { isGroup, parseAddress, SERVICE_CHAT, userChat } from "./address";
import type { Lane, Message, Peer, Person, Profile } from "./device/api";

const DAY_MS = 86_400_000;
const PREVIEW_MAX = 200;
// Control characters, and the bidirectional controls that could make "10 mg" read "01 mg".
const HIDDEN = /(?![\t\n\r])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** A sentence around a name. The name is kept apart, so that its direction cannot reorder the rest (ui/Named.tsx). */
export type Phrase = [before: string, name: string, after: string];

export const LANES: Record<Lane, string> = { routine: "Routine", urgent: "Urgent", stat: "STAT" };

/** Replaces each character that would act instead of showing with its code. */
export function visible(text: string): string {
  return text.replace(HIDDEN, (found) => `[U+${found.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}]`);
}

export function peerName(peer: Peer): string {
  if (peer.group ?? isGroup(peer.chat)) return visible(peer.group?.title ?? "Group");
  const { kind, name } = parseAddress(peer.chat);
  if (peer.chat === SERVICE_CHAT) return "Wardpost";
  return visible(peer.name || (kind === "user" ? name : peer.chat));
}

const squeezed = (text: string): string =>
  text
    .normalize("NFKD")
    .toLowerCase()
    .replace(/[\p{M}\p{P}\s]/gu, "");

/** Whether each word of `query` is in `text`, whatever the case, the accents and the separators. */
export const hasWords = (text: string, query: string): boolean =>
  query.split(/\s+/).every((word) => squeezed(text).includes(squeezed(word)));

/** Returns a test for whether somebody else among `peers` has a name that reads the same. */
export function namesakesAmong(peers: Peer[]): (peer: Peer) => boolean {
  const plain = (peer: Peer): string =>
    peerName(peer)
      .normalize("NFKD")
      .toLowerCase()
      .replace(/^(dr|prof)\b|[^\p{L}\p{N}]/gu, "");
  const holders = new Map<string, string[]>();
  for (const peer of peers) holders.set(plain(peer), [...(holders.get(plain(peer)) ?? []), peer.chat]);
  const isPerson = (chat: string): boolean => parseAddress(chat).kind === "user";
  return (peer) => isPerson(peer.chat) && (holders.get(plain(peer)) ?? []).some((chat) => chat !== peer.chat && isPerson(chat));
}

/** Returns a function that names a peer, and adds the username if somebody else among `peers` has that name. */
export function distinctNames(peers: Peer[]): (peer: Peer) => string {
  const hasNamesake = namesakesAmong(peers);
  return (peer) => peerName(peer) + (hasNamesake(peer) ? ` (${parseAddress(peer.chat).name})` : "");
}

export const peerOf = ({ person, name }: Person): Peer => ({ chat: userChat(person), name });
export const personName = (person: Person): string => peerName(peerOf(person));
export const senderOf = ({ from, from_name }: Message): Peer => ({ chat: userChat(from), name: from_name });
export const senderName = (message: Message): string => visible(message.from_name || message.from);
export const job = (profile: Profile): string => visible([profile.title, profile.department].filter(Boolean).join(", "));
export const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`;
export const sentence = (text: string): string => text.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, ".");

function serviceText(service: NonNullable<Message["service"]>, written: number, text: string): string {
  if ("restored" in service) return sentence(text.replace("Automatic notice: ", ""));
  if (!("role" in service)) {
    if (service.kind === "flood") {
      const pages = `${/\d+ pages?/.exec(text)?.[0] ?? "Pages"} from ${peerName(service.sender)}`;
      return `${pages}, up to ${moment(service.time ?? written)}, could not be delivered or passed on. A retry may have arrived since. Ask the sender what is still missing.`;
    }
    const to = service.to ? peerName(service.to) : "an unknown recipient";
    const page = `A page from ${peerName(service.sender)} to ${to} (${moment(service.time ?? written)})`;
    if (service.kind === "message") return `${page} is waiting, but this device cannot show its text. Contact the sender.`;
    return `${page} reached nobody, and this device cannot show its text. Contact the sender.`;
  }
  const { kind, role, until = 0, sender } = service;
  if (kind === "role-ended") return `You no longer hold the role ${peerName(role)} (${moment(written)}).`;
  if (kind === "role") return `You were given the role ${peerName(role)}${until ? `, until ${ending(until)}` : ""}.`;
  return `${sender ? peerName(sender) : "Somebody"} wrote to ${peerName(role)}, but this device cannot show the text. Contact the sender.`;
}

/** The cluster's notices are reworded with display names and the local time. */
export function textOf({ cover, service, text, written, mine, recalled, withdrawn, closed, unreached }: Message): string {
  if (recalled) return mine ? "You recalled this message" : "This message was recalled";
  if (!cover) return service ? serviceText(service, written, text) : text;
  const stat = `a STAT from ${peerName(cover.sender)} (${moment(cover.time)})`;
  if (cover.later && !withdrawn) return `A later report, ${stat}, cannot be shown on this device. Contact the sender now.`;
  if (withdrawn) return `${peerName(cover.to)} had ${stat}. It has been taken back.`;
  if (closed?.by === "sender") return `${peerName(cover.to)} had ${stat}.`;
  if (cover.to.chat === cover.sender.chat) return `Nobody has got ${stat}, because its recipient is unknown. Contact the sender now.`;
  if (unreached) return `${peerName(cover.to)} has not got ${stat}, and this device cannot show it. Contact the sender now.`;
  return cover.followed
    ? `${peerName(cover.to)} has ${stat} that this device cannot show. Contact the sender now.`
    : `${peerName(cover.to)} has not taken ${stat}. You are the cover: contact the sender now.`;
}

export const isOutdated = ({ withdrawn, cover }: Message): boolean => withdrawn?.reason === "replaced" && !cover;

/** The text of a system's corrected page is shown only on request. A person's stays, as the heading of its replies. */
export const isConcealed = (message: Message): boolean => isOutdated(message) && message.sealing !== "device";

/** No word is cut, because that could turn "100 mg" into "10…". */
export const shortened = (text: string, most: number): string => `${text.slice(0, most + 1).replace(/\s+\S*$/, "")} …`;

/** As much of a text as a preview shows. */
export const excerpt = (text: string): string => visible(text.length > PREVIEW_MAX ? shortened(text, PREVIEW_MAX) : text);

export function preview(message: Message): string {
  if (message.state === "unreadable") return "This message could not be decrypted";
  if (isConcealed(message)) return "Outdated text";
  const text = excerpt(`${isOutdated(message) ? "Outdated: " : ""}${textOf(message)}`);
  return message.photo ? `Photo${text && ": "}${text}` : text;
}

export const isPreviewWhole = (message: Message): boolean => !message.photo && textOf(message).length <= PREVIEW_MAX;

/** A formatter keeps the zone in which it was made, whereas Date follows the device. So Date supplies the offset. */
function localFormat(options: Intl.DateTimeFormatOptions): (time: number) => string {
  const formatter = new Intl.DateTimeFormat(undefined, { ...options, timeZone: "UTC" });
  return (time) => formatter.format(wallClock(time));
}

/** The time whose UTC reading is the device's local reading of `time`. */
export const wallClock = (time: number): number => time - new Date(time).getTimezoneOffset() * 60_000;

/** In seconds. The device needs it to quote a time in a text. */
export const utcOffset = (time: number): number => (wallClock(time) - time) / 1000;

const shortDate = localFormat({ day: "numeric", month: "short" });
const longDate = localFormat({ weekday: "short", day: "numeric", month: "short", year: "numeric" });
let clockOffset = 0;

/** Messages carry the cluster's time, so "today" must not depend on the phone's clock. */
export function setClockOffset(milliseconds: number): void {
  clockOffset = milliseconds;
}

export const now = (): number => Date.now() + clockOffset;
const midnight = (time: number): number => new Date(time).setHours(0, 0, 0, 0);
const daysAgo = (time: number): number => Math.round((midnight(now()) - midnight(time)) / DAY_MS);

export const clock = localFormat({ hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
export const day = (time: number): string => ["Today", "Yesterday"][daysAgo(time)] ?? longDate(time);
export const moment = (time: number): string => (daysAgo(time) === 0 ? clock(time) : `${day(time)}, ${clock(time)}`);
/** For the end of a shift. */
export const ending = (time: number): string => (daysAgo(time) === -1 ? `${clock(time)} tomorrow` : moment(time));

/** How long ago something of the last day was. */
export function age(time: number): string {
  const minutes = Math.floor((now() - time) / 60_000);
  if (minutes >= 24 * 60) return brief(time);
  return minutes >= 60 ? `${Math.floor(minutes / 60)} h` : minutes > 0 ? `${minutes} min` : "now";
}

export const brief = (time: number): string => [clock(time), "Yesterday"][daysAgo(time)] ?? shortDate(time);
