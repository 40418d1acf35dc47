// Who holds a role, or else where its messages go.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole } from "../address";
import type { Person, Role } from "../device/api";
import { slugOf } from "../errors";
import { useRecheck } from "../platform/recheck";
import { ask, useLoaded, usePerson } from "../session";
import { ending, peerName } from "../text";
import { obstacleOf, useReach } from "./reach";

const RECHECK_MS = 15_000;

/** An old answer would name the wrong person, so there is none while the cluster does not answer. */
export type Holding = Role | "loading" | "unknown" | "removed";

/** Undefined for a chat that is not a role's. `activity` changes when it is worth asking again. */
export function useHolding(chat: string, activity?: unknown): Holding | undefined {
  const [due, setDue] = useState<number>();
  const round = useRecheck(RECHECK_MS, due);
  const { value, error } = useLoaded(
    async () => {
      const role = isRole(chat) ? await ask("role", { role: chat }) : undefined;
      setDue(role?.until);
      return role;
    },
    [chat, round, activity],
    ({ event }) => isRole(chat) && ["role", "state", "refresh"].includes(event),
  );
  if (!isRole(chat)) return undefined;
  return error ? (slugOf(error) === "unknown-recipient" ? "removed" : "unknown") : (value ?? "loading");
}

function PersonName({ person }: { person: Person }): VNode {
  return <bdi>{peerName(usePerson(person))}</bdi>;
}

const UNSETTLED = { loading: "Role", unknown: "Holder not known", removed: "Role removed" };

export function Holder({ role }: { role: Holding }): VNode {
  if (typeof role === "string") return <>{UNSETTLED[role]}</>;
  const until = role.until ? ` until ${ending(role.until)}` : "";
  if (role.mine) return <>Yours{until}</>;
  return (
    <>
      {role.holder ? <PersonName person={role.holder} /> : "Nobody holds it"}
      {until}
    </>
  );
}

/** Where a message goes when the holder does not get it. */
export function Route({ role }: { role: Role }): VNode | null {
  const { value } = useLoaded(
    () => ask("steps", { role: role.chat }),
    [role],
    ({ event }) => event === "names",
  );
  if (!value) return null;
  if (value.steps.length === 0) return <>A message reaches nobody. Call instead.</>;
  return (
    <>
      Messages go to <bdi>{value.steps.map(peerName).join(", or else ")}</bdi>.
    </>
  );
}

function HolderWarning({ role, holder }: { role: Role; holder: Person }): VNode | null {
  const peer = usePerson(holder);
  const reach = useReach([holder.person], role)(holder.person) ?? { off_duty: peer.off_duty, warning: undefined };
  const obstacle = obstacleOf(reach);
  if (!obstacle) return null;
  const skipped = reach.warning === "no-device" || reach.warning === "locked";
  return (
    <div class="banner warning" role="status" data-brief={`Its holder ${obstacle}`}>
      <div>
        <bdi>{peerName(peer)}</bdi> holds it, but {obstacle}. {skipped ? <Route role={role} /> : "If it is urgent, call."}
      </div>
    </div>
  );
}

/** Above the composer, if a message would not simply go to a holder who is on duty and can be reached. */
export function RoleWarning({ role }: { role: Holding }): VNode | null {
  if (role === "removed")
    return (
      <p class="banner warning" role="status">
        This role no longer exists.
      </p>
    );
  if (typeof role === "string") return null;
  if (role.holder && !role.mine) return <HolderWarning key={role.holder.person} role={role} holder={role.holder} />;
  const brief = role.mine ? "You hold this role" : "Nobody holds this role";
  return (
    <div class="banner warning" role="status" data-brief={brief}>
      <div>
        {brief}. <Route role={role} />
      </div>
    </div>
  );
}

/** For the details of its conversation. */
export function RoleFacts({ role }: { role: Holding }): VNode {
  return (
    <dl class="facts">
      <dt>Now</dt>
      <dd>
        <Holder role={role} />
      </dd>
      {typeof role !== "string" && role.until && (
        <>
          <dt>Then</dt>
          <dd>{role.next ? <PersonName person={role.next} /> : "Nobody"}</dd>
        </>
      )}
      {typeof role !== "string" && (
        <>
          <dt>Without a holder</dt>
          <dd>
            <Route role={role} />
          </dd>
        </>
      )}
    </dl>
  );
}
