// What one message shows and offers in its conversation: its warnings, the answer to a STAT, recall and calls.
import { isGroup, SERVICE_CHAT, userChat } from "../address";
import { calleeOf, noNumberFor } from "../call/callee";
import { hasDeclined, type Message, type Peer, type Person, type Quote, type Statement } from "../device/api";
import { moment, peerName, type Phrase, visible } from "../text";
import { allNames, memberName, noticeReader, REPORTED, type Status, statusOf, warningsOf } from "./status";

export interface Circumstances {
  /** `isPressing` has held for some time. */
  stuck: boolean;
  /** It was exchanged with an earlier holder of the username. */
  inherited: boolean;
  /** The message above has the same sender. */
  follows: boolean;
}

export interface Appearance {
  /** Only for the user's own message. */
  status?: Status;
  /** A tap on the status lists the recipients. */
  listsRecipients: boolean;
  showsSender: boolean;
  warnings: string[];
  warningTone: Status["tone"];
  /** It is a STAT that somebody has taken, or that needs no answer any more. */
  ended: boolean;
  offersPlain: boolean;
  /** Who acknowledged without the text. They are to be called instead of the recipient. */
  reader?: Person;
}

/** An urgent or STAT message that has not left the device. If that lasts, its writer should use another way. */
export const isPressing = ({ state, lane, direct }: Message): boolean => state === "waiting" && lane !== "routine" && !direct;

/** Who wrote the message that a notice from the service is about. */
export const noticeSender = ({ cover, service }: Message): Peer | undefined => cover?.sender ?? service?.sender;

function listsRecipients({ recalled, people, planned, told }: Message): boolean {
  if (recalled) return (recalled.people?.length ?? 0) > 1;
  return (people ?? planned ?? told) !== undefined;
}

const hasOutcome = ({ acknowledged, closed, withdrawn, done }: Message): boolean => !!(acknowledged ?? closed ?? withdrawn ?? done);

/** In a thread of several people, the conversation's own peer is named too. */
const hasOtherWriters = ({ chat, from, to = [], passed_by }: Message): boolean => chat !== userChat(from) || to.length > 1 || !!passed_by;

export const isAnswerable = ({ change, recalled, mine, from }: Message): boolean =>
  !change && !recalled && (mine || userChat(from) !== SERVICE_CHAT);

/** Opens a dialog about a message, starts a reply to it, or shows the message that it quotes. */
export type Act = (action: "menu" | "receipts" | "forward" | "reply" | "quoted", message: Message) => void;

/** What a message's menu offers. `writable` is whether the user can write in its conversation. */
export function actionsOf(message: Message, writable: boolean): Record<"reply" | "forward" | "recall", boolean> {
  const { mine, recalled, withdrawn, state, chat } = message;
  const reply = writable && isAnswerable(message);
  return { reply, forward: reply && !isGroup(chat) && !withdrawn && state !== "unreadable", recall: mine && !recalled };
}

/** Who passed a message on, and when and to whom it was written. */
export function passingOf({ passed_by, addressed, written }: Message): Phrase | undefined {
  const to = addressed ? ` to ${peerName(addressed)}` : "";
  return passed_by && ["Passed on by ", memberName(passed_by), `. Written ${moment(written)}${to}.`];
}

/** Who got a message apart from the conversation's address. */
export function readersOf({ to, forwarded_to, passed_to, page, recalled }: Message): Phrase[] {
  const lines: (Phrase | undefined)[] = [
    to && ["To ", allNames(to), ""],
    forwarded_to && ["The page went with it to ", allNames(forwarded_to), ""],
    passed_to && [page ? "Passed on to " : "This device passed it on to ", allNames(passed_to), ""],
  ];
  return recalled ? [] : lines.filter((line) => line !== undefined);
}

/** How the device would quote a message. */
export const quoteOf = (message: Message): Quote => ({
  ...message,
  photo: !!message.photo,
  recalled: !!message.recalled,
  withdrawn: !!message.withdrawn,
});

const QUOTED_MAX = 80;

/** An outdated text is not repeated, and no word is cut: that could turn "100 mg" into "10…". */
export function quotationOf(quote: Quote): { writer: string; caution?: string; text?: string } {
  const writer = quote.mine ? "You" : visible(quote.from_name || quote.from);
  if (quote.key === undefined) return { writer, caution: "This message is not on this device" };
  if (quote.recalled) return { writer, caution: "This message was recalled" };
  if (quote.withdrawn) return { writer, caution: "This message was replaced or cancelled" };
  const { text: whole = "" } = quote;
  const text = visible(quote.cut || whole.length > QUOTED_MAX ? `${whole.slice(0, QUOTED_MAX + 1).replace(/\s+\S*$/, "")} …` : whole);
  return {
    writer,
    caution: quote.unauthenticated ? "Sender not verified" : undefined,
    text: quote.photo ? `Photo${text && ": "}${text}` : text,
  };
}

export function appearanceOf(message: Message, { stuck, inherited, follows }: Circumstances): Appearance {
  const { mine, recalled, overdue } = message;
  const status = mine ? statusOf(message) : undefined;
  const reader = noticeReader(message);
  const warnings = warningsOf(message);
  if ((overdue ?? message.delayed) && !reader && !calleeOf(message)) warnings.push(noNumberFor(message));
  if (stuck) warnings.push("Not sent yet. If it is urgent, call.");
  if (inherited) warnings.push(`${mine ? "To" : "From"} somebody else, who had this username before.`);
  return {
    status,
    listsRecipients: listsRecipients(message),
    showsSender: hasOtherWriters(message) && !mine && (!follows || message.as_role !== undefined),
    warnings,
    warningTone: overdue ? "failed" : (status?.tone ?? ""),
    ended: message.lane === "stat" && !message.acknowledgeable && !overdue && hasOutcome(message),
    offersPlain: message.error === "not-encrypted" && !recalled,
    reader,
  };
}

export function takerPhrase(taker: Statement & { by?: string }): Phrase {
  const lead = taker.verified ? "Acknowledged by " : `${REPORTED} acknowledged by `;
  return [lead, memberName(taker), `${taker.by === "cover" ? " (cover)" : ""}, ${moment(taker.time)}`];
}

/** Who acknowledged a STAT. Neither delivery to a system nor an answer that the cluster refused is shown as that. */
export function acknowledgementOf({ acknowledged }: Message): Phrase | "queued" | undefined {
  if (!acknowledged || acknowledged.by === "delivery" || acknowledged.unsent === "refused") return undefined;
  return acknowledged.unsent ? "queued" : takerPhrase(acknowledged);
}

/** Everybody who has acknowledged a STAT, the first one first, and who has marked the page done. */
export function answersOf(message: Message): Phrase[] {
  const { acknowledged, takers = [], done } = message;
  const known = acknowledged && Array.isArray(acknowledgementOf(message)) ? [acknowledged] : [];
  const all = [...known, ...takers.filter(({ person }) => person !== acknowledged?.person)];
  const lines = all.sort((one, other) => one.time - other.time).map(takerPhrase);
  return done ? [...lines, ["Marked done by ", memberName(done), `, ${moment(done.time)}`]] : lines;
}

/** That the sender has closed a STAT. */
export function closureOf({ closed, mine, recalled, withdrawn }: Message): string | undefined {
  if (closed?.by !== "sender" || recalled || withdrawn) return undefined;
  return mine ? `You closed it, ${moment(closed.time)}` : `Closed by its sender, ${moment(closed.time)}. It needs no answer.`;
}

/** The user's own decline, unless it could not be passed on. */
export function declineOf(message: Message): Pick<Status, "text" | "icon"> | undefined {
  const own = message.declined_here;
  if (!own || !hasDeclined(message)) return undefined;
  if (own.unsent) return { text: "Decline queued", icon: "waiting" };
  return { text: `You declined, ${moment(own.time)}`, icon: "close" };
}

export const offersDecline = (message: Message): boolean => message.declinable === true && !hasDeclined(message);

/** A message that is still queued is recalled on the device, which needs no connection. `online` is undefined until known. */
export const recallMustWait = ({ state }: Message, online?: boolean): boolean => online === false && state !== "waiting";
