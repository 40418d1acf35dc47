// Photos that were sent together. Each is a message of its own, and the device gives them all one time of writing.
import type { Message } from "../device/api";

const TOGETHER_MS = 100; // Correcting a phone's clock can move them slightly apart.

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
