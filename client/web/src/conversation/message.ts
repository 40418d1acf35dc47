// What one message offers, how it is labelled, and how it is quoted.
import { isGroup, SERVICE_CHAT, userChat } from "../address";
import { isUnread, type Message, type Peer, type Quote } from "../device/api";
import { senderOf, shortened, visible } from "../text";

/** Who wrote the message that a notice from the service is about. */
export const noticeSender = (message: Message): Peer | undefined =>
  message.notice === "link" ? senderOf(message) : (message.cover?.sender ?? message.service?.sender);

export const isQuotable = ({ change, recalled, mine, from, notice }: Message): boolean =>
  !change && !recalled && notice !== "link" && (mine || userChat(from) !== SERVICE_CHAT);

/** Forwarding makes a page of a chat message. A reply is forwarded only with its page. */
export const isForwardable = (message: Message): boolean =>
  isQuotable(message) && !message.page_key && !isGroup(message.chat) && !message.withdrawn && message.state !== "unreadable";

/** A forward without a note has a text that the device wrote. */
export const isBareForward = ({ forwarded_to = [], text }: Message): boolean =>
  forwarded_to.some(({ person, name }) => text === `Forwarded to ${name || person}.`);

export function labelsOf({ sealing, mine, notice, cover, service, passed_by, non_member, group }: Message): string[] {
  return [
    // Nothing proves that a copy is a system's. Its caution says whose word that is.
    sealing === "gateway" && !mine && !passed_by && "Automated message",
    sealing === "plain" && !notice && !cover && !service && "Not encrypted",
    non_member && `Not in this ${group ? "group" : "team"}`,
  ].filter((label) => typeof label === "string");
}

/** How the device would quote a message. */
export const quoteOf = (message: Message): Quote => ({
  ...message,
  photo: !!message.photo,
  recalled: !!message.recalled,
  withdrawn: !!message.withdrawn,
});

const QUOTED_MAX = 80;

/** An outdated text is not repeated. */
export function quotationOf(quote: Quote): { writer: string; caution?: string; text?: string } {
  const writer = quote.mine ? "You" : visible(quote.from_name || quote.from);
  if (quote.key === undefined) return { writer, caution: "This message is not on this device" };
  if (quote.recalled) return { writer, caution: "This message was recalled" };
  if (quote.withdrawn) return { writer, caution: "This message was corrected or withdrawn" };
  const { text: whole = "" } = quote;
  const text = visible(quote.cut || whole.length > QUOTED_MAX ? shortened(whole, QUOTED_MAX) : whole);
  return {
    writer,
    caution: quote.unauthenticated ? (quote.caution?.text ?? "Check with the sender") : undefined,
    text: quote.photo ? `Photo${text && ": "}${text}` : text,
  };
}

/**
 * Whether a message on the screen counts as read, `absenceMs` after somebody last touched the app. Reading a page or
 * follow-up ends the warnings about it, so that needs more proof than chat does.
 */
export const isAttended = ({ lane, work, correction }: Message, absenceMs: number): boolean =>
  absenceMs <= (work || correction || lane !== "routine" ? 5000 : 60_000);

/** The texts that may be new to whoever sees a message: its own, a page's present heading, and the one that its note quotes. */
export function previewedKeysOf(message: Message): number[] {
  const { key, mine, work, crossed } = message;
  const keys = isUnread(message) ? [key] : [];
  if (!mine && work?.heading && work.heading !== key) keys.push(work.heading);
  if (crossed?.key) keys.push(crossed.key);
  return keys;
}
