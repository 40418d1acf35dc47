// What the composer says and offers for a draft, and what sending the draft does.
//
// A draft keeps the subject that it had when writing began. The hint above the field and the plan for sending read that same
// subject, so a reply answers no STAT other than those of the writer whom the hint names.
import { formatAddress, parseAddress } from "../address";
import type { Lane, Message, Pager, Peer, Requests } from "../device/api";
import { explain, slugOf } from "../errors";
import { LANES, peerName, type Phrase, senderName } from "../text";
import { type Answer, answeredBy, answersTo, isBusy, pagersOf, QUICK_REPLIES, staysOpen, type Subject, withWriter } from "./reply";

const TEXT_BYTES_MAX = 65_536;
const UNCERTAIN = "Wardpost had to restart. Send this again only if it is not shown above.";

export interface Draft {
  text: string;
  lane: Lane;
  /** A JPEG in base64. */
  picture?: string;
  /** The picture that is being prepared. Until it is ready, its caption must not leave. */
  scaling?: File;
  subject?: Subject;
  /** No pager gets it. */
  teamOnly: boolean;
  problem: string;
}

export const EMPTY: Draft = { text: "", lane: "routine", picture: undefined, subject: undefined, teamOnly: false, problem: "" };

/** The conversation in which the user writes. */
export interface Context {
  chat: string;
  /** The key of the last message. */
  newest: number;
  /** The last message is somebody else's, and the user has not answered it yet. */
  awaitsReply: boolean;
  /** The open STAT messages that have been on screen, oldest first. */
  shown: Message[];
  pagers: Pager[];
  /** The role for which a message here replies. */
  asRole?: Peer;
  /** The user has chosen not to reply for that role. */
  personal: boolean;
}

const isEmpty = ({ text, picture, scaling }: Draft): boolean => !text.trim() && !picture && !scaling;

const isQuickReply = ({ text, picture, scaling }: Draft): boolean => QUICK_REPLIES.includes(text) && !picture && !scaling;

export const canSend = (draft: Draft): boolean => !isEmpty(draft) && !draft.scaling;

/** A quick reply may have been chosen by a slip, and costs one tap to choose again. */
export const isWorthKeeping = ({ text, picture }: Draft): boolean =>
  picture !== undefined || (text.trim() !== "" && !QUICK_REPLIES.includes(text));

/** What a reply that began now would be about. */
const currentSubject = ({ shown, newest, pagers }: Context): Subject => withWriter(shown, { until: newest, pagers });

function subjectOf(draft: Draft, context: Context): Subject {
  if (draft.subject && !isEmpty(draft)) return draft.subject;
  return currentSubject(context);
}

/** The change to a draft when the user types or attaches something. The first such change fixes the subject. */
export function afterWriting(draft: Draft, context: Context, members: Partial<Draft>): Partial<Draft> {
  if (!isEmpty(draft)) return members;
  return { ...members, subject: currentSubject(context) };
}

export interface QuickReplies {
  /** The one that is in the field, or "". */
  chosen: string;
  /** Names the STAT messages and pagers that a choice would affect, if any. Taps wait for a moment when it changes. */
  affected?: string;
}

/** Undefined if none are offered. */
export function quickRepliesOf(draft: Draft, context: Context): QuickReplies | undefined {
  if (!context.awaitsReply || !(isEmpty(draft) || isQuickReply(draft))) return undefined;
  const current = currentSubject(context);
  const stats = answeredBy(context.shown, current).map(({ key }) => key);
  const pagers = pagersOf(context.shown, current).map(({ chat }) => chat);
  const isCurrent = draft.subject?.until === current.until && draft.subject.writer === current.writer;
  return { chosen: isCurrent ? draft.text : "", affected: [...stats, ...pagers].join() || undefined };
}

/** The change to a draft when a quick reply is tapped. It is about what is on screen now, and a second tap takes it back. */
export function afterQuickReply(draft: Draft, context: Context, text: string): Partial<Draft> {
  const again = text === quickRepliesOf(draft, context)?.chosen;
  return { text: again ? "" : text, subject: currentSubject(context) };
}

/** What stands above the text field. */
export interface Hints {
  /** The draft is about an open STAT. */
  aboutStat: boolean;
  /** What sending does to that STAT. */
  stat?: Phrase;
  /** Whether each person or system that paged the team gets the reply. */
  pagers: { chat: string; phrase: Phrase }[];
  offersTeamOnly: boolean;
  /** Whether the reply is sent for a role. */
  role?: Phrase;
}

function statHint(stat: Message, text: string, open: boolean): Phrase | undefined {
  const sender = senderName(stat);
  if (open) return ["This message does not answer the STAT from ", sender, "."];
  if (!isBusy(text)) return ["A reply acknowledges the STAT from ", sender, stat.declinable ? ". “Busy” declines it." : "."];
  if (stat.declinable) return ["A reply that begins with “Busy” declines the STAT from ", sender, "."];
  return undefined;
}

function pagerHint(pager: Pager, teamOnly: boolean): Phrase {
  if (pager.automated) return ["", peerName(pager), " is a system and does not get replies."];
  return ["", peerName(pager), ` paged this team and ${teamOnly ? "does not get" : "also gets"} your reply.`];
}

/** Beside the hint about a STAT, only the unusual choice is shown. */
function roleHint({ asRole, personal }: Context, aboutStat: boolean): Phrase | undefined {
  if (!asRole || (aboutStat && !personal)) return undefined;
  return [personal ? "Not replying for " : "Replying for ", peerName(asRole), "."];
}

export function hintsOf(draft: Draft, context: Context): Hints {
  const subject = subjectOf(draft, context);
  const stat = answeredBy(context.shown, subject).at(-1);
  const pagers = pagersOf(context.shown, subject);
  return {
    aboutStat: stat !== undefined,
    stat: stat && statHint(stat, draft.text, staysOpen(context.shown, subject, draft.teamOnly)),
    pagers: pagers.map((pager) => ({ chat: pager.chat, phrase: pagerHint(pager, draft.teamOnly) })),
    offersTeamOnly: pagers.some(({ automated }) => !automated),
    role: roleHint(context, stat !== undefined),
  };
}

export interface Plan {
  request: Requests["send"][0];
  /** The requests that follow once the message is stored. */
  answers: Answer[];
  subject: Subject;
}

function addressOf({ chat, shown }: Context, subject: Subject, teamOnly: boolean): { to: string } | { team: string; also: string[] } {
  const address = parseAddress(chat);
  if (address.kind !== "team") return { to: formatAddress(address) };
  const people = teamOnly ? [] : pagersOf(shown, subject).filter(({ automated }) => !automated);
  return { team: address.name, also: people.map((pager) => parseAddress(pager.chat).name) };
}

/** Undefined if there is nothing to send yet. */
export function planOf(draft: Draft, context: Context): Plan | { problem: string } | undefined {
  const { text, lane, picture, teamOnly } = draft;
  const { shown, personal } = context;
  if (!canSend(draft)) return undefined;
  if (new TextEncoder().encode(text).length > TEXT_BYTES_MAX) return { problem: "This message is too long. Send it in parts." };
  const subject = subjectOf(draft, context);
  const stats = staysOpen(shown, subject, teamOnly) ? [] : answeredBy(shown, subject);
  return {
    request: { ...addressOf(context, subject, teamOnly), text: text.trim(), lane, photo: picture, personal, ends_draft: true },
    answers: answersTo(stats, text),
    subject,
  };
}

/** The change that puts a message back into the field after it was not stored. `since` is what has been written meanwhile. */
export function afterFailure(unsent: Draft, since: Draft, error: unknown): Partial<Draft> {
  return {
    text: [unsent.text, since.text].filter(Boolean).join("\n"),
    lane: unsent.lane,
    subject: unsent.subject,
    teamOnly: unsent.teamOnly || since.teamOnly,
    picture: since.picture ?? unsent.picture,
    problem: slugOf(error) === "closed" ? UNCERTAIN : `Not sent. ${explain(error)}`,
  };
}

export function placeholderOf({ picture, lane }: Draft): string {
  if (picture) return "Caption";
  return lane === "routine" ? "Message" : `${LANES[lane]} message`;
}
