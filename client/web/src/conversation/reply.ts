// Which STAT messages a reply answers, and who outside a team gets it.
import { parseAddress } from "../address";
import type { Message, Pager } from "../device/api";

export const QUICK_REPLIES = ["On my way", "Will call", "Received", "Busy"];

/** What a reply is about. It is fixed when writing begins, so that a later page neither gets it nor is answered by it. */
export interface Subject {
  /** The key of the last message. */
  until: number;
  pagers: Pager[];
  /** Whose STAT it answers, if one had been on screen. */
  writer?: string;
  /** The key of the message whose thread it continues, or 0 for none. It is added once the device has said which. */
  answers?: number;
}

/** Who wrote the STAT, also if the message is the cluster's notice about it. */
const writerOf = ({ cover, from }: Message): string => (cover ? parseAddress(cover.sender.chat).name : from);

/**
 * `shown` are the open STAT messages whose whole text has been on screen, oldest first. A reply cannot be about one that
 * came while it was being written, and it does not take back a decline. In a team, it is about the last person's only.
 */
export function answeredBy(shown: Message[], { until, writer }: Subject): Message[] {
  const known = shown.filter((stat) => stat.key <= until && !stat.declined_here);
  const whose = writer ?? known.map(writerOf).at(-1);
  return known.filter((stat) => writerOf(stat) === whose);
}

export const withWriter = (shown: Message[], subject: Subject): Subject => ({
  ...subject,
  writer: subject.writer ?? answeredBy(shown, subject).map(writerOf).at(-1),
});

/** A reply to a STAT is for its writer only: another pager would take "On my way" for the answer to their own. */
export function pagersOf(shown: Message[], subject: Subject): Pager[] {
  const { pagers, writer } = withWriter(shown, subject);
  return pagers.filter(({ chat }) => writer === undefined || parseAddress(chat).name === writer);
}

/** A message that stays within the team answers no STAT from outside it, because its writer does not get the text. */
export const staysOpen = (shown: Message[], subject: Subject, teamOnly: boolean): boolean =>
  teamOnly && pagersOf(shown, subject).length > 0;

export interface Answer {
  request: "acknowledge" | "decline";
  key: number;
}

/** The user chooses the request; the words of a reply never do. A STAT that cannot be declined stays open. */
export const answersTo = (stats: Message[], request: Answer["request"]): Answer[] =>
  stats.filter(({ declinable }) => request === "acknowledge" || declinable).map(({ key }) => ({ request, key }));
