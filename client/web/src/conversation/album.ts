// Photos that were sent together. Each is a message of its own, and the device gives them all one time of writing.
import type { Message } from "../device/api";

const TOGETHER_MS = 100; // Correcting a phone's clock can move them slightly apart.
/** The cluster keeps 1 MiB of a page's replies for covers and later holders. The rest is left for text. */
const PAGE_BYTES_MAX = 920_000;

export const areTogether = (one: Message, other: Message): boolean =>
  one.key !== other.key && !!one.photo && !!other.photo && one.from === other.from && Math.abs(one.written - other.written) <= TOGETHER_MS;

/** The other photos of an album, if `message` is its first. */
export function sequelsOf(message: Message, neighbours: Message[]): Message[] {
  const others = neighbours.filter((other) => areTogether(message, other) && !other.work);
  const isFirst = !neighbours.some((other) => areTogether(message, other) && (other.work ?? (!message.work && other.key < message.key)));
  return isFirst ? others.filter(({ text }) => !text) : [];
}

/** Takes JPEGs in base64. */
export const fitOnPage = (pictures: string[]): boolean => pictures.reduce((sum, { length }) => sum + length * 0.75, 0) <= PAGE_BYTES_MAX;
