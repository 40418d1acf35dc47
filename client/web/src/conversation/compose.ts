// What the composer says and offers for a draft, and what sending the draft does.
//
// A draft keeps the subject that it had when writing began. The hint above the field and the plan for sending read that same
// subject, so a reply answers no STAT other than those of the writer whom the hint names.
import { formatAddress, parseAddress } from "../address";
import { type Message, type Pager, type Requests, type Thread, versionOf } from "../device/api";
import { explain, slugOf } from "../errors";
import { LANES, peerName, type Phrase, senderName } from "../text";
import { type Audience, audienceOf, type Choices, type Surroundings } from "./audience";
import { type Answer, answeredBy, answersTo, pagersOf, QUICK_REPLIES, staysOpen, type Subject, withWriter } from "./reply";

const TEXT_BYTES_MAX = 65_536;
const UNCERTAIN = "Wardpost had to restart. Send this again only if it is not shown above.";

export interface Draft extends Choices {
  text: string;
  /** A JPEG in base64. */
  picture?: string;
  /** The picture that is being prepared. Until it is ready, its caption must not leave. */
  scaling?: File;
  subject?: Subject;
  /** No pager gets it. */
  teamOnly: boolean;
  problem: string;
}

const UNCHOSEN = { quote: undefined, fresh: undefined, added: undefined };

export const EMPTY: Draft = {
  text: "",
  lane: "routine",
  picture: undefined,
  subject: undefined,
  teamOnly: false,
  problem: "",
  ...UNCHOSEN,
};

/** For which `answeredKey` and last message the device has named the thread. */
export interface Lookup {
  key?: number;
  newest: number;
}

/** The conversation in which the user writes. */
export interface Context extends Surroundings {
  /** The key of the last message. */
  newest: number;
  /** The last message that is loaded. */
  last?: Message;
  /** The last message is somebody else's, and the user has not answered it yet. */
  awaitsReply: boolean;
  /** The open STAT messages that have been on screen, oldest first. */
  shown: Message[];
  pagers: Pager[];
  /** The key of the last message, if the user has just read it. */
  question?: number;
  /** Absent until the device has first named the thread. */
  lookup?: Lookup;
}

const isEmpty = ({ text, picture, scaling }: Draft): boolean => !text.trim() && !picture && !scaling;

const isQuickReply = ({ text, picture, scaling }: Draft): boolean => QUICK_REPLIES.includes(text) && !picture && !scaling;

/** Nothing leaves before its recipients can have been named. */
export const canSend = (draft: Draft, { lookup }: Context): boolean =>
  !isEmpty(draft) && !draft.scaling && lookup !== undefined && (draft.quote === undefined || draft.quote === lookup.key);

const hasBegun = (draft: Draft): boolean => !isEmpty(draft) || draft.quote !== undefined;

/** A quick reply may have been chosen by a slip, and costs one tap to choose again. */
export const isWorthKeeping = ({ text, picture }: Draft): boolean =>
  picture !== undefined || (text.trim() !== "" && !QUICK_REPLIES.includes(text));

/** What a reply that began now would be about. */
const currentSubject = ({ shown, newest, pagers }: Context): Subject => withWriter(shown, { until: newest, pagers });

function subjectOf(draft: Draft, context: Context): Subject {
  if (draft.subject && hasBegun(draft)) return draft.subject;
  return currentSubject(context);
}

/**
 * The writer of an overtaken message sees another one last, so a draft that begins below it quotes it. Where a thread, an
 * open STAT or a team's pager decides what is answered, a quotation must not change that.
 */
function overtakenQuote(draft: Draft, { last, newest, thread, shown, pagers }: Context): Partial<Draft> {
  if (hasBegun(draft) || draft.fresh || shown.length > 0 || pagers.length > 0) return {};
  if (!last?.overtaken || last.mine || last.key !== newest) return {};
  if (thread && (thread.page.key !== last.key || last.addressed)) return {};
  return { quote: last.key };
}

/** The change to a draft when the user types or attaches something. The first such change fixes the subject. */
export function afterWriting(draft: Draft, context: Context, members: Partial<Draft>): Partial<Draft> {
  if (hasBegun(draft)) return members;
  return { ...members, ...overtakenQuote(draft, context), subject: currentSubject(context) };
}

/** The change to a draft when the user chooses a message to reply to, or removes the quotation. */
export function afterQuoting(context: Context, message?: Message): Partial<Draft> {
  if (!message) return { quote: undefined, subject: currentSubject(context) };
  return { quote: message.key, fresh: undefined, subject: { until: context.newest, pagers: context.pagers, writer: message.from } };
}

/** The change to a draft when its conversation opens, or shows another STAT. Choices without a text do not outlast that. */
export const afterOpening = (draft: Draft, fresh: boolean): Partial<Draft> => (isEmpty(draft) ? { ...UNCHOSEN, fresh } : {});

/** The message whose thread a draft continues: 0 for none, or undefined if the device is to say which. */
export function answeredKey(draft: Draft, context: Context): number | undefined {
  const subject = subjectOf(draft, context);
  return draft.quote ?? answeredBy(context.shown, subject).at(-1)?.key ?? subject.answers ?? context.question;
}

/** The subject of a draft that has begun, once its thread is known. Later messages then cannot change who gets it. */
export function settledSubject(draft: Draft, context: Context): Subject | undefined {
  const { lookup, newest, thread } = context;
  const subject = subjectOf(draft, context);
  if (!hasBegun(draft) || subject.answers !== undefined) return undefined;
  if (lookup?.newest !== newest || lookup.key !== answeredKey(draft, context)) return undefined;
  return { ...subject, answers: thread?.reply_to ?? 0 };
}

/** The open STAT messages that sending the draft takes or passes on. A quotation limits that to its own page. */
function statsOf(draft: Draft, context: Context): Message[] {
  const { shown, thread } = context;
  const subject = subjectOf(draft, context);
  if (draft.fresh || staysOpen(shown, subject, draft.teamOnly)) return [];
  return answeredBy(shown, subject).filter(({ key }) => draft.quote === undefined || key === draft.quote || key === thread?.page.key);
}

/** The thread that a message to a team continues, unless the device has yet to name it. */
function teamThreadOf(draft: Draft, context: Context): Thread | undefined {
  const { thread, lookup } = context;
  return thread?.pagers && [lookup?.key, thread.reply_to].includes(answeredKey(draft, context)) ? thread : undefined;
}

/** Who outside the team gets the draft: everybody in its thread, and nobody who asked something else. */
const outsidersOf = (draft: Draft, context: Context): Pager[] =>
  teamThreadOf(draft, context)?.pagers ?? pagersOf(context.shown, subjectOf(draft, context));

export interface QuickReplies {
  /** The one that is in the field, or "". */
  chosen: string;
  /** Names the STAT messages and pagers that a choice would affect, if any. Taps wait for a moment when it changes. */
  affected?: string;
}

const quickSubject = (draft: Draft, context: Context): Subject => (draft.quote ? subjectOf(draft, context) : currentSubject(context));

/** Undefined if none are offered. */
export function quickRepliesOf(draft: Draft, context: Context): QuickReplies | undefined {
  if (!context.awaitsReply || !(isEmpty(draft) || isQuickReply(draft))) return undefined;
  if (draft.fresh && context.thread) return undefined;
  const current = quickSubject(draft, context);
  const stats = answeredBy(context.shown, current).map(({ key }) => key);
  const pagers = outsidersOf({ ...draft, subject: current }, context).map(({ chat }) => chat);
  const isCurrent = draft.subject?.until === current.until && draft.subject.writer === current.writer;
  return { chosen: isCurrent ? draft.text : "", affected: [...stats, ...pagers].join() || undefined };
}

/** The change to a draft when a quick reply is tapped. It is about what is on screen now, and a second tap takes it back. */
export function afterQuickReply(draft: Draft, context: Context, text: string): Partial<Draft> {
  const again = text === quickRepliesOf(draft, context)?.chosen;
  return { text: again ? "" : text, ...overtakenQuote(draft, context), subject: quickSubject(draft, context) };
}

/** What stands above the text field. */
export interface Hints {
  audience: Audience;
  /** Whether the draft answers an open STAT. */
  stat?: Phrase;
  /** If it does, these buttons take the place of Send. `subject` names what they act on. */
  choice?: { subject: string; labels: Record<Answer["request"], string> };
  /** Whether each person or system that paged the team gets the reply. */
  pagers: { chat: string; phrase: Phrase }[];
  offersTeamOnly: boolean;
}

function pagerHint(pager: Pager, { teamOnly, lane }: Draft): Phrase {
  if (pager.automated) return ["", peerName(pager), " is a system and does not get replies."];
  if (lane === "stat" && !teamOnly) return ["", peerName(pager), " is outside this team and also gets this, but only as urgent."];
  return ["", peerName(pager), ` is outside this team and ${teamOnly ? "does not get" : "also gets"} your reply.`];
}

/** One line for those who await the answer to another page. */
function omittedHints(waiting: Pager[], chosen: Pager[]): Hints["pagers"] {
  const names = waiting.filter(({ chat, automated }) => !automated && !chosen.some((other) => other.chat === chat)).map(peerName);
  if (names.length === 0) return [];
  return [{ chat: "", phrase: ["Not to ", names.join(", "), ". To answer them, quote their page."] }];
}

function choiceOf(stats: Message[]): Hints["choice"] {
  if (stats.length === 0) return undefined;
  const decline = stats.some(({ declinable }) => declinable) ? "Send and pass it on" : "Send without taking it";
  return { subject: [...stats.map(versionOf), decline].join(), labels: { acknowledge: "Send and take it", decline } };
}

export function hintsOf(draft: Draft, context: Context): Hints {
  const subject = subjectOf(draft, context);
  const stat = answeredBy(context.shown, subject).at(-1);
  const stats = statsOf(draft, context);
  const audience = audienceOf(draft, context);
  const pagers = audience.people ? [] : outsidersOf(draft, context);
  const omitted = audience.people || stats.length > 0 ? [] : omittedHints(subject.pagers, pagers);
  const answers = stats.length > 1 ? `This answers ${stats.length} STAT messages from ` : "This answers the STAT from ";
  return {
    // Beside the choice, there is room only for who gets it.
    audience: stats.length > 0 && !audience.holder?.added ? { ...audience, leave: undefined, holder: undefined } : audience,
    stat: stat && [stats.length > 0 ? answers : "This message does not answer the STAT from ", senderName(stat), "."],
    choice: choiceOf(stats),
    pagers: pagers.map((pager) => ({ chat: pager.chat, phrase: pagerHint(pager, draft) })).concat(omitted),
    offersTeamOnly: pagers.some(({ automated }) => !automated),
  };
}

export interface Plan {
  request: Requests["send"][0];
  /** The requests that follow once the message is stored. */
  answers: Answer[];
  subject: Subject;
}

function addressOf(draft: Draft, context: Context): { to: string } | { team: string; also: string[] } {
  const address = parseAddress(context.chat);
  if (address.kind !== "team") return { to: formatAddress(address) };
  const people = draft.teamOnly ? [] : outsidersOf(draft, context).filter(({ automated }) => !automated);
  return { team: address.name, also: people.map((pager) => parseAddress(pager.chat).name) };
}

/** Undefined if there is nothing to send yet. `answer` is the button that the user chose under an open STAT. */
export function planOf(draft: Draft, context: Context, answer?: Answer["request"]): Plan | { problem: string } | undefined {
  const { text, lane, picture, teamOnly, quote } = draft;
  if (!canSend(draft, context)) return undefined;
  if (new TextEncoder().encode(text).length > TEXT_BYTES_MAX) return { problem: "This message is too long. Send it in parts." };
  const subject = subjectOf(draft, context);
  const stats = statsOf(draft, context);
  const labels = choiceOf(stats)?.labels;
  if (labels && !answer) return { problem: `Choose “${labels.acknowledge}” or “${labels.decline}”.` };
  // What is for the team only stays out of the thread, whose replies leave the team.
  const ofTeam = teamOnly || draft.fresh || lane === "stat" ? undefined : teamThreadOf(draft, context);
  const { thread = ofTeam, people } = audienceOf(draft, context);
  const to = people ? { people: people.map(({ person }) => person) } : addressOf(draft, context);
  const replyTo = quote ?? thread?.reply_to;
  const reply = replyTo !== undefined && { reply_to: replyTo, quote: quote !== undefined };
  return {
    request: { ...to, ...reply, text: text.trim(), lane, photo: picture, personal: !thread, ends_draft: true },
    answers: answer ? answersTo(stats, answer) : [],
    subject,
  };
}

/** The change that puts a message back into the field after it was not stored. `since` is what has been written meanwhile. */
export function afterFailure(unsent: Draft, since: Draft, error: unknown): Partial<Draft> {
  return {
    text: [unsent.text, since.text].filter(Boolean).join("\n"),
    lane: unsent.lane,
    subject: unsent.subject,
    quote: unsent.quote,
    fresh: unsent.fresh,
    added: unsent.added,
    teamOnly: unsent.teamOnly || since.teamOnly,
    picture: since.picture ?? unsent.picture,
    problem: slugOf(error) === "closed" ? UNCERTAIN : `Not sent. ${explain(error)}`,
  };
}

/** The change to the draft `there` when `moved` is taken to its conversation. Undefined if either could be spoiled by that. */
export function afterMoving(moved: Draft, there: Draft): Draft | undefined {
  if (hasBegun(there) || moved.scaling) return undefined;
  // It was not written in answer to anything there.
  return { ...EMPTY, text: moved.text, lane: moved.lane, picture: moved.picture, subject: { until: 0, pagers: [], answers: 0 } };
}

export function placeholderOf({ picture, lane }: Draft): string {
  if (picture) return "Caption";
  return lane === "routine" ? "Message" : `${LANES[lane]} message`;
}
