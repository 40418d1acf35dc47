// Passing a page and its replies on to a colleague, or to whoever holds a role.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole, isTeam, parseAddress } from "../address";
import { changeDraft, useDraft } from "../conversation/drafts";
import { quoteOf } from "../conversation/message";
import { Quotation } from "../conversation/Quotation";
import { isPage, type Message, type Passing, type Peer, type Person } from "../device/api";
import { checkObstacle } from "../roles/reach";
import { ask } from "../session";
import { peerName, personName, senderName, utcOffset, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Choose } from "./Choose";
import { Corrected } from "./Corrected";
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

function Confirmation({
  message,
  heading,
  target,
  passings,
  onDone,
}: {
  message: Message;
  heading?: number;
  target: Target;
  passings: Passing[];
  onDone: () => void;
}): VNode {
  // A note outlasts its dialog, but only for the same message and reader.
  const slot = Symbol.for(`forward ${message.from} ${message.id} ${target.person}`);
  const note = useDraft(slot, ({ text }) => text);
  const setNote = (text: string): void => changeDraft(slot, { text });
  const action = useAction();
  const name = personName(target);
  const forward = (passing: Passing): void =>
    action.run(async () => {
      const part = message.work && { as: passing, heading };
      await ask("forward", {
        key: message.key,
        to: target.person,
        text: note.trim(),
        as_page: true,
        ...part,
        utc_offset: utcOffset(message.written),
      });
      setNote("");
      onDone();
    });
  const asked = message.work?.came_back ? undefined : message.status?.name;
  const labels: Record<Passing, string> = {
    own_part: `Forward ${passings.length > 1 ? "my part " : ""}to ${name}`,
    add: `Let ${name} get the answer too`,
    instead: message.work ? `Ask ${name}${asked && message.work.open ? ` instead of ${visible(asked)}` : ""}` : `Forward to ${name}`,
    for_asker: `Let ${name} take over from ${senderName(message)}`,
  };
  const isTeamChat = isTeam(message.chat) && message.lane === "routine" && !message.page_key;
  return (
    <>
      {message.forwards_as_page ? (
        <p>
          <bdi>{name}</bdi> gets an urgent page from you that quotes it. Nobody else is told.
        </p>
      ) : message.work?.continues_to ? (
        <p>
          <bdi>{name}</bdi> gets a new page from you that quotes this one.
        </p>
      ) : (
        <p>
          <bdi>{name}</bdi> gets it {isTeamChat ? <b>without what others reply in the team&apos;s chat</b> : "with its replies"}.{" "}
          {passings[0] === "own_part" && "It stays yours until they take it. "}Everybody on the page can read your note.
        </p>
      )}
      {target.obstacle && (
        <p class="banner warning" role="alert">
          <span>
            <bdi>{name}</bdi> {target.obstacle}. If it is urgent, call.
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
      {passings.map((passing) => (
        <button
          key={passing}
          type="button"
          class={passings.length === 1 ? "button primary" : "button"}
          aria-disabled={action.busy}
          onClick={() => forward(passing)}
        >
          {labels[passing]}
        </button>
      ))}
    </>
  );
}

interface Props {
  message: Message;
  /** The user has already said which part is passed on. */
  passing?: Passing;
  usual?: [Peer, string][];
  onClose: () => void;
}

export function Forward({ message, passing, usual, onClose }: Props): VNode {
  const [target, setTarget] = useState<Target>();
  const [heading, setHeading] = useState(message.work?.heading);
  const title = passing === "instead" ? "Ask somebody else" : passing === "for_asker" ? "Who has the patient now?" : "Forward";
  return (
    <Dialog title={title} onClose={onClose}>
      <Quotation quote={quoteOf(message)} />
      {isPage(message) && <Corrected page={message} began={heading} onMove={() => setHeading(message.work.heading)} />}
      {target ? (
        <Confirmation
          message={message}
          heading={heading}
          target={target}
          passings={passing ? [passing] : passingsOf(message)}
          onDone={onClose}
        />
      ) : (
        <Choose usual={usual} onChosen={(peer) => personOf(peer).then(targetOf).then(setTarget)} />
      )}
    </Dialog>
  );
}
