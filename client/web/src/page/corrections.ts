// How the replies of a corrected page are arranged. The device says to which heading each text belongs.
import type { Heading, Message, Page } from "../device/api";

/** An earlier heading, and the key of the first reply that stands below it. */
export type Divider = Heading & { before?: number };

/**
 * Orders the replies by heading, oldest first, so that a text that arrives late joins its own heading. A correction opens its
 * section. An earlier heading that is not among the replies, such as the page's first, gets a divider.
 */
export function byHeading({ headings = [] }: Page, replies: Message[]): { replies: Message[]; dividers: Divider[] } {
  // A text whose heading is not on this device comes first, and so stands under no other.
  const sectionOf = ({ heading }: Message): number => (heading ? headings.findIndex(({ key }) => key === heading.key) : headings.length);
  const sorted = [...replies].sort(
    (one, other) => sectionOf(one) - sectionOf(other) || Number(!!other.correction) - Number(!!one.correction),
  );
  const dividers = headings
    .map((heading, place) => ({ ...heading, before: sorted.find((reply) => sectionOf(reply) >= place)?.key }))
    .filter(({ key }) => !replies.some((reply) => reply.key === key));
  return { replies: sorted, dividers };
}

/** Whether the page has been corrected since the user saw the heading `began`. That correction may not have arrived. */
export const isCorrectedSince = ({ headings = [], work }: Page, began?: number): boolean =>
  began !== undefined && (began !== work.heading || headings.some(({ key }) => key === began));
