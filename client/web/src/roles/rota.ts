// Every role with its holder, read from the cluster a page at a time.
import { useRef, useState } from "preact/hooks";

import type { Reachability, Role } from "../device/api";
import { useRecheck } from "../platform/recheck";
import { ask, useLoaded } from "../session";

const RECHECK_MS = 30_000;
const PAGE = 50;

/** `reach` is the holder's. */
export type Duty = Role & { reach?: Reachability };

export interface Rota {
  duties: Duty[];
  /** `offline`: the roles are those that this device remembers, and their holders are not known. */
  extent: "loading" | "complete" | "partial" | "offline";
}

async function withReach(roles: Role[]): Promise<Duty[]> {
  const users = [...new Set(roles.flatMap(({ holder }) => holder?.person ?? []))];
  const answer = users.length > 0 ? await ask("reach", { users }).catch(() => undefined) : undefined;
  return roles.map((role) => ({ ...role, reach: answer?.people.find(({ person }) => person === role.holder?.person) }));
}

/** An old holder would be the wrong person to call, but a role's own number rarely changes. */
async function remembered(earlier: Duty[]): Promise<Rota> {
  const roles = earlier.length > 0 ? earlier : (await ask("directory", { text: "%", count: PAGE })).roles;
  return { duties: roles.map(({ chat, name, phone }) => ({ chat, name, phone, mine: false })), extent: "offline" };
}

async function readRota(earlier: Duty[], onPage: (duties: Duty[]) => void): Promise<Rota> {
  let duties = Promise.resolve<Duty[]>([]);
  let partial = false;
  for (let after: string | undefined = ""; after !== undefined;) {
    const page: { roles: Role[]; partial: boolean; next?: string } | undefined = await ask("roles", { after }).catch(() => undefined);
    if (!page && !after) return remembered(earlier);
    // The holders of one page are looked up while the next is read.
    duties = Promise.all([duties, withReach(page?.roles ?? [])]).then((parts) => parts.flat());
    void duties.then(onPage);
    partial ||= page?.partial ?? true;
    after = page?.next;
  }
  return { duties: await duties, extent: partial ? "partial" : "complete" };
}

export function useRota(): Rota {
  const [begun, setBegun] = useState<Duty[]>([]);
  const last = useRef<Duty[]>([]);
  const round = useRecheck(RECHECK_MS, Math.min(...last.current.map(({ until }) => until ?? Infinity)));
  const { value, error } = useLoaded(
    () => readRota(last.current, setBegun),
    [round],
    ({ event }) => ["role", "state", "refresh"].includes(event),
  );
  last.current = value?.duties ?? [];
  return error ? { duties: [], extent: "offline" } : (value ?? { duties: begun, extent: "loading" });
}
