// Passing a page and its replies on to a colleague, or to whoever holds a role.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole, isTeam, parseAddress, userChat } from "../address";
import { changeDraft, useDraft } from "../conversation/drafts";
import { quoteOf } from "../conversation/message";
import { Quotation } from "../conversation/Quotation";
import type { Message, Passing, Peer, Person } from "../device/api";
import { useHolding } from "../roles/Holder";
import { checkObstacle } from "../roles/reach";
import { ask } from "../session";
import { peerName, personName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Choose } from "./Choose";
import { passingsOf } from "./passing";

/** `obstacle` is from `checkObstacle`. */
type Target = Person & { obstacle: string };

/** A role's holder is asked for afresh, because the search may have shown an earlier one. */
async function personOf(peer: Peer): Promise<Person> {
  if (!isRole(peer.chat)) return { person: parseAddress(peer.chat).name, name: peer.name };
  const role = await ask("role", { role: peer.chat }).catch(() => undefined);
  if (!role) throw new Error(`Wardpost cannot find out who holds ${peerName(peer)} now. Choose a person, or call.`);
  if (role.mine) throw new Error(`You hold ${peerName(peer)} yourself.`);
  if (!role.holder) throw new Error(`Nobody holds ${peerName(peer)}. Choose a person, or call.`);
  return role.holder;
}

const targetOf = async (person: Person): Promise<Target> => ({ ...person, obstacle: await checkObstacle(person.person) });

function Confirmation({ message, target, onDone }: { message: Message; target: Target; onDone: () => void }): VNode {
  // A note outlasts its dialog, but only for the same message and reader.
  const slot = Symbol.for(`forward ${message.from} ${message.id} ${target.person}`);
  const note = useDraft(slot, ({ text }) => text);
  const setNote = (text: string): void => changeDraft(slot, { text });
  const action = useAction();
  const name = <bdi>{personName(target)}</bdi>;
  const passings = passingsOf(message);
  const forward = (passing: Passing): void =>
    action.run(async () => {
      const zone = { utc_offset: -60 * new Date(message.written).getTimezoneOffset() };
      const part = message.work?.came_back ? { as: passing } : { instead: passing === "instead" };
      await ask("forward", { key: message.key, to: target.person, text: note.trim(), as_page: true, ...part, ...zone });
      setNote("");
      onDone();
    });
  const paged = message.mine ? "whoever I paged" : "whoever was paged";
  const labels: Record<Passing, VNode> = {
    own_part: (
      <span>
        Forward {passings.length > 1 && "my part "}to {name}
      </span>
    ),
    add: (
      <span>
        Add {name}, and keep {paged}
      </span>
    ),
    instead:
      passings.length > 1 ? (
        <span>
          Ask {name} instead of {paged}
        </span>
      ) : (
        <span>Forward to {name}</span>
      ),
    for_asker: <span>Let {name} take over from whoever paged me</span>,
  };
  const isTeamChat = isTeam(message.chat) && message.lane === "routine" && !message.page_key;
  return (
    <>
      {message.forwards_as_page ? (
        <p>{name} gets an urgent page from you that quotes it. Nobody else is told.</p>
      ) : (
        <p>
          {name} gets it {isTeamChat ? <b>without what others reply in the team&apos;s chat</b> : "with its replies"}.{" "}
          {passings[0] === "own_part" && "It stays yours until they take it. "}Everybody who takes part is told, and can read your note.
        </p>
      )}
      {target.obstacle && (
        <p class="banner warning" role="alert">
          <span>
            {name} {target.obstacle}. If it is urgent, call.
          </span>
        </p>
      )}
      <form autocomplete="off" onSubmit={(event) => event.preventDefault()}>
        <label>
          Note (optional)
          <input dir="auto" autocomplete="off" spellcheck={false} value={note} onInput={(event) => setNote(event.currentTarget.value)} />
        </label>
      </form>
      <Problem text={action.problem} />
      {passings.map((passing, place) => (
        <button
          key={passing}
          type="button"
          class={place === 0 && (passings.length === 1 || message.work?.came_back) ? "button primary" : "button"}
          aria-disabled={action.busy}
          onClick={() => forward(passing)}
        >
          {labels[passing]}
        </button>
      ))}
    </>
  );
}

export function Forward({ message, to, onClose }: { message: Message; to?: Target; onClose: () => void }): VNode {
  const [target, setTarget] = useState(to);
  return (
    <Dialog title="Forward" onClose={onClose}>
      <Quotation quote={quoteOf(message)} />
      {target ? (
        <Confirmation message={message} target={target} onDone={onClose} />
      ) : (
        <Choose onChosen={(peer) => personOf(peer).then(targetOf).then(setTarget)} />
      )}
    </Dialog>
  );
}

/** Offers to forward a role's page if replies, which go `to` these, no longer reach the role's holder. */
export function PresentHolder({ page, to }: { page: Message; to: Peer[] }): VNode | null {
  const role = useHolding(page.addressed?.chat ?? page.chat);
  const [target, setTarget] = useState<Target>();
  if (typeof role !== "object" || role.mine) return null;
  const { holder } = role;
  if (!holder || to.some(({ chat }) => chat === role.chat || chat === userChat(holder.person))) return null;
  // The holder who left the page to a cover is not a new one.
  if (page.people?.some(({ person }) => person === holder.person)) return null;
  return (
    <div class="beside">
      <p class="hint">
        <bdi>{personName(holder)}</bdi> holds <bdi>{peerName(role)}</bdi>.
      </p>
      <button type="button" class="toggle" onClick={() => void targetOf(holder).then(setTarget)}>
        Forward to them
      </button>
      {target && <Forward message={page} to={target} onClose={() => setTarget(undefined)} />}
    </div>
  );
}
