// Whom a message may reach through a role or an escalation.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole } from "../address";
import { useRecheck } from "../platform/recheck";
import { ask, useLoaded } from "../session";
import { personName } from "../text";
import { Dialog } from "../ui/Dialog";

const RECHECK_MS = 15_000;
const NAMED = 3;

/** Asking also fetches those people's keys, so the message need not wait for them. `holder` changes with the role's. */
export function MayReach({ chat, shown, holder }: { chat: string; shown: boolean; holder?: string }): VNode | null {
  const [listing, setListing] = useState(false);
  const online = useLoaded(
    () => ask("state", {}),
    [],
    ({ event }) => event === "state",
  ).value?.online;
  const round = useRecheck(RECHECK_MS);
  const { value: people = [] } = useLoaded(
    async () => (online ? (await ask("plan", { chat })).people : []),
    [shown && round, holder, online],
    ({ event }) => event === "names",
  );
  if (!shown || people.length === 0) return null;
  return (
    <>
      <button type="button" class="hint reach" aria-haspopup="dialog" onClick={() => setListing(true)}>
        May {!isRole(chat) && "also "}reach <bdi>{people.slice(0, NAMED).map(personName).join(", ")}</bdi>
        {people.length > NAMED && " and others"}
      </button>
      {listing && (
        <Dialog title="Who may get it" onClose={() => setListing(false)}>
          <p class="hint">Until somebody takes a STAT, it goes on to these people, even while your phone is off.</p>
          <ul class="members">
            {people.map((person) => (
              <li key={person.person}>
                <bdi>{personName(person)}</bdi>
                {!person.text && <small>At most a notice, without your text.</small>}
              </li>
            ))}
          </ul>
        </Dialog>
      )}
    </>
  );
}
