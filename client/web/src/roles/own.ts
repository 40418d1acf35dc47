// The roles that the user holds or may take.
import { SERVICE_CHAT } from "../address";
import type { Role, State } from "../device/api";
import { useRecheck } from "../platform/recheck";
import { ask, refresh, useLoaded } from "../session";
import { now } from "../text";

// The request goes to every shard, so those without a role ask seldom. A new holder is told by an event.
const RECHECK_MS = 60_000;
const IDLE_RECHECK_MS = 15 * 60_000;
const RETRY_MS = 15_000;
const NOTICES_READ = 100;

export interface OwnRoles {
  held: Role[];
  /** Those that the user may take. */
  others: Role[];
  /** Those that stopped being the user's while the app ran, until that is dismissed. */
  ended: Role[];
}

const NONE: OwnRoles = { held: [], others: [], ended: [] };

// It outlives the lock screen.
let last = { user: "", own: NONE, partial: false };

const without = (roles: Role[], others: Role[]): Role[] => roles.filter(({ chat }) => !others.some((other) => other.chat === chat));

/** What the cluster's notices say, for an app that starts without a connection. */
async function announced(): Promise<Role[]> {
  const roles = new Map<string, Role>();
  const { messages } = await ask("messages", { chat: SERVICE_CHAT, count: NOTICES_READ });
  // The two kinds travel in different lanes, so one can overtake the other.
  for (const { service } of messages.sort((one, other) => one.written - other.written)) {
    if (service?.kind === "role") roles.set(service.role.chat, { ...service.role, until: service.until, mine: true });
    if (service?.kind === "role-ended") roles.delete(service.role.chat);
  }
  return [...roles.values()];
}

/** Without an answer from its shard, a role stays the user's until its known end. */
async function load(user: string): Promise<void> {
  const { roles, partial } = await ask("roles", {}).catch(() => ({ roles: [], partial: true }));
  const first = last.user !== user;
  const known = first && partial ? await announced() : [];
  const before = first ? NONE : last.own;
  const unconfirmed = partial ? without([...known, ...before.held], roles) : [];
  const held = [...roles.filter(({ mine }) => mine), ...unconfirmed.filter(({ until = 0 }) => until > now())];
  const others = roles.filter(({ mine, eligible }) => eligible && !mine);
  last = { user, partial, own: { held, others, ended: without([...before.ended, ...before.held], held) } };
}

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
