// A role's timeline, cut into the days of the browser's time zone. A day may have 23 or 25 hours.

export interface Span {
  /** Null in a gap. */
  user: string | null;
  from_ms: number;
  until_ms: number;
}

export interface Override extends Span {
  id: number;
  user: string;
  left?: boolean;
}

export interface Piece extends Span {
  overridden: boolean;
  /** The whole shift or gap, which may reach into other days. */
  whole: Span;
}

/** Midnight on the day that is `days` after the Monday of the week of `time`. */
export function weekday(time: number, days: number): number {
  const date = new Date(time);
  return new Date(date.getFullYear(), date.getMonth(), date.getDate() - ((date.getDay() + 6) % 7) + days).getTime();
}

const covers = (span: Span, time: number): boolean => span.from_ms <= time && time < span.until_ms;

/** Everything between two times, without holes. */
export function pieces(timeline: Span[], overrides: Override[], from: number, until: number): Piece[] {
  const valid = overrides.filter(({ left }) => !left);
  const edges = [...timeline, ...valid].flatMap((span) => [span.from_ms, span.until_ms]);
  const starts = [from, ...new Set(edges.filter((edge) => from < edge && edge < until))].sort((a, b) => a - b);
  const result: Piece[] = [];
  starts.forEach((from_ms, index) => {
    const until_ms = starts[index + 1] ?? until;
    const span = timeline.find((each) => covers(each, from_ms)) ?? { user: null, from_ms, until_ms };
    const overridden = valid.some((each) => covers(each, from_ms));
    const last = result.at(-1);
    if (last?.user === span.user && last.overridden === overridden) last.until_ms = until_ms;
    else result.push({ user: span.user, from_ms, until_ms, overridden, whole: span });
  });
  return result;
}

/** The value of a `datetime-local` input. */
export const localText = (time: number): string => new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/** Throws unless the clock shows that time exactly once. */
export function localTime(text: string): number {
  const time = new Date(text).getTime();
  if (Number.isNaN(time)) throw new Error("enter a date and a time for both the start and the end");
  if (localText(time) !== text || [30, 60].some((minutes) => localText(time + minutes * 60_000) === text)) {
    throw new Error(`the clocks change around ${text.replace("T", " ")}; choose a time before or after that hour`);
  }
  return time;
}
