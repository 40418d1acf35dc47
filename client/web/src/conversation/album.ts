// Photos that were sent together. Each is a message of its own, and the device gives them all one time of writing.
import type { Message } from "../device/api";

const TOGETHER_MS = 100; // Correcting a phone's clock can move them slightly apart.
/** The cluster keeps 1 MiB of a page's replies for covers and later holders. The rest is left for text. */
const PAGE_BYTES_MAX = 920_000;

export const areTogether = (one: Message, other: Message): boolean =>
  one.key !== other.key && !!one.photo && !!other.photo && one.from === other.from && Math.abs(one.written - other.written) <= TOGETHER_MS;

/** Photos can overtake each other, so the order of arrival counts only if neither has the text or is the other's page. */
const leads = (one: Message, other: Message): boolean => !!one.text || other.page_key === one.key;
const precedes = (one: Message, other: Message): boolean => !leads(other, one) && (leads(one, other) || one.key < other.key);

/** The other photos of an album, if `message` is its first. */
export function sequelsOf(message: Message, neighbours: Message[]): Message[] {
  const others = neighbours.filter((other) => areTogether(message, other));
  return others.some((other) => precedes(other, message)) ? [] : others.filter(({ text }) => !text);
}

/** Takes JPEGs in base64. */
export const fitOnPage = (pictures: string[]): boolean => pictures.reduce((sum, { length }) => sum + length * 0.75, 0) <= PAGE_BYTES_MAX;

/** Drops the oldest pictures until the rest can start a page. The first travels in the page itself. */
export const newestThatFit = (pictures: string[]): string[] => pictures.filter((_, at) => fitOnPage(pictures.slice(at + 1)));
