// The roles that the user holds or may take.
import { SERVICE_CHAT } from "../address";
import type { Role, State } from "../device/api";
import { useRecheck } from "../platform/recheck";
import { ask, askOverview, refresh, useLoaded } from "../session";
import { now } from "../text";
import { afterAnswer, announcedIn, NONE, type OwnRoles, without } from "./held";
import { endedWithPages } from "./handover";

// The request goes to every shard, so those without a role ask seldom. A new holder is told by an event.
const RECHECK_MS = 60_000;
const IDLE_RECHECK_MS = 15 * 60_000;
const RETRY_MS = 15_000;
const NOTICES_READ = 100;

// It outlives the lock screen.
let last = { user: "", own: NONE, partial: false, noticed: 0 };

async function load(user: string): Promise<void> {
  const answer = await ask("roles", {}).catch(() => ({ roles: [], partial: true }));
  const first = last.user !== user;
  const { pages, replaying } = await askOverview();
  const notices = (await ask("messages", { chat: SERVICE_CHAT, count: NOTICES_READ })).messages;
  // Each notice counts once, so that a dismissal lasts.
  const fresh = notices.filter(({ key }) => first || key > last.noticed);
  const own = afterAnswer(first ? NONE : last.own, answer, first ? announcedIn(notices) : [], now());
  own.ended.push(...without(endedWithPages(fresh, pages), [...own.held, ...own.ended]));
  last = { user, own, partial: answer.partial, noticed: replaying ? 0 : (notices.at(-1)?.key ?? 0) };
}

/** As `useOwnRoles` has last learned them. */
export const heldRoles = (): Role[] => last.own.held;

export function dismissEnded(role: Role): void {
  last.own = { ...last.own, ended: without(last.own.ended, [role]) };
  refresh();
}

/** Nothing announces that the user has become eligible, so `activity` is one more occasion to ask. */
export function useOwnRoles({ user, online }: State, activity?: unknown): OwnRoles {
  const own = last.user === user ? last.own : NONE;
  const all = [...own.held, ...own.others];
  const period = last.partial ? RETRY_MS : all.length > 0 ? RECHECK_MS : IDLE_RECHECK_MS;
  const round = useRecheck(period, Math.min(...all.map(({ until = Infinity }) => until)));
  useLoaded(
    () => load(user),
    [user, online, round, activity],
    ({ event }) => event === "role" || event === "refresh",
  );
  return own;
}
