// What a new page carries of an earlier one. Old words must not pass for new ones, nor a colleague's for the user's.
import { isBareForward, noticeSender, quotationOf } from "../conversation/message";
import { type Message, type Requests } from "../device/api";
import { count, excerpt, moment, senderName, shortened } from "../text";

const HEADING_MAX = 50; // A row of the list shows about twice as much.
const TEXT_MAX = 12_000;
const BYTES_MAX = 56_000; // The rest of a message is left for the new words.

export type Thread = Requests["page"][1];

const isTakenBack = ({ recalled, withdrawn }: Message): boolean => (recalled ?? withdrawn) !== undefined;
const hasText = (message: Message): boolean => !(message.notice ?? noticeSender(message)) && message.state !== "unreadable";

/** A text that was taken back must not be repeated, and a notice has none. */
export const canCarry = (message: Message): boolean => hasText(message) && !isTakenBack(message);

/** The page has the text and photo of its newest correction. */
export const textsOf = (replies: Message[]): Message[] => replies.filter((reply) => !isBareForward(reply) && !reply.correction);

const withPhoto = ({ page, replies }: Thread): Message[] => [page, ...textsOf(replies)].filter((each) => each.photo && canCarry(each));

/** The messages whose photos may go along, oldest first. One of an earlier heading may show another patient. */
export const photosOf = (thread: Thread): Message[] => withPhoto(thread).filter(({ heading }) => !heading);

/** The first line of the new page. It is the beginning of the old one, which names the patient. */
export function headingOf({ page, later_reports }: Thread): string {
  const line = page.text.trim().replace(/\s+/g, " ") || "Photo";
  const report = later_reports.length > 0 ? ", later report below" : "";
  return `${line.length > HEADING_MAX ? shortened(line, HEADING_MAX) : line} (written ${moment(page.written)}${report})`;
}

function wordsOf(message: Message): string {
  const { text, photo } = message;
  if (isTakenBack(message)) return "[withdrawn]";
  if (!hasText(message)) return "[text is missing]";
  const words = text.length > TEXT_MAX ? `${shortened(text, TEXT_MAX)} [the rest is left out]` : text;
  return [photo && "[photo]", words].filter(Boolean).join(" ");
}

function entryOf(message: Message): string {
  const { caution, quote, written, heading, crossed } = message;
  const doubt = caution && caution.code !== "written" ? ` [${caution.text}]` : "";
  const quoted = quote && !quote.implied && canCarry(message) && quotationOf(quote).text;
  const about = heading ? `, before the correction of "${excerpt(heading.text)}"` : "";
  const note = crossed && canCarry(message) ? ` [${crossed.note}]` : "";
  return `${senderName(message)}, ${moment(written)}${doubt}${about}${quoted ? `, answering "${quoted}"` : ""}: ${wordsOf(message)}${note}`;
}

const sizeOf = (text: string): number => new TextEncoder().encode(text).length + 1;

/**
 * What stands below the new words: the page, its replies and its later reports. If they are too long, the oldest replies give way
 * first. `photos` is how many go along. It is empty if the heading says it all.
 */
export function historyOf(thread: Thread, photos: number): string {
  const { page, replies, later_reports } = thread;
  const first = entryOf(page);
  const sequels = [...textsOf(replies).map(entryOf), ...later_reports.map((report) => `Later report from ${entryOf(report)}`)];
  const lacking = Math.max(withPhoto(thread).length - photos, 0);
  if (page.mine && page.text.length <= HEADING_MAX && !page.quote && sequels.length + lacking === 0) return "";
  let room = BYTES_MAX - sizeOf(first);
  let skipped = sequels.length;
  while (skipped > 0 && (room -= sizeOf(sequels[skipped - 1] ?? "")) >= 0) skipped--;
  return [
    "Earlier messages:",
    first,
    skipped > 0 && `[${count(skipped, "message")} left out here for lack of room: ask the sender]`,
    ...sequels.slice(skipped),
    lacking > 0 && `[${count(lacking, "photo")} left out]`,
    "[The newest text is at the top]", // Otherwise an order that it cancels would have the last word.
  ]
    .filter(Boolean)
    .join("\n");
}
