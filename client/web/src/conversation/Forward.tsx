// Passing a page and its thread on to a colleague, or to whoever holds a role.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole, parseAddress, userChat } from "../address";
import type { Message, Peer, Person, Thread } from "../device/api";
import { explain } from "../errors";
import { Row } from "../pages/ChatList";
import { Holder } from "../roles/Holder";
import { checkObstacle } from "../roles/reach";
import { ask, useLoaded } from "../session";
import { count, peerName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Identity } from "../ui/Identity";
import { quoteOf } from "./message";
import { Quotation } from "./Quotation";
import { allNames, memberName } from "./status";

const RESULTS = 8;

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

function Choose({ onChosen }: { onChosen: (target: Target) => void }): VNode {
  const [text, setText] = useState("");
  const action = useAction();
  const { value, error } = useLoaded(
    async () => ({ text, user: (await ask("state", {})).user, ...(await ask("directory", { text, count: RESULTS })) }),
    [text],
    ({ event }) => event === "state",
  );
  const roles = value?.roles ?? [];
  const people = value?.people.filter(({ user }) => user !== value.user).map((each) => ({ ...each, chat: userChat(each.user) })) ?? [];
  const choose = (peer: Peer): void =>
    action.run(async () => {
      const person = await personOf(peer);
      onChosen({ ...person, obstacle: await checkObstacle(person.person) });
    });
  return (
    <>
      <input
        type="search"
        dir="auto"
        aria-label="Search for a person or role"
        placeholder="Name or role"
        autocomplete="off"
        spellcheck={false}
        maxlength={60}
        onInput={(event) => setText(event.currentTarget.value.trim())}
      />
      <Problem text={action.problem || (error ? explain(error) : "")} />
      <ul class="rows" aria-busy={value?.text !== text || action.busy}>
        {roles.map((role) => (
          <Row key={role.chat} peer={role} onClick={() => choose(role)}>
            <Holder role={!role.holder && value?.partial ? "unknown" : role} />
          </Row>
        ))}
        {people.map((peer) => (
          <Row key={peer.chat} peer={peer} onClick={() => choose(peer)}>
            <Identity peer={peer} />
            {peer.similar && <span class="tag">Similar spelling</span>}
          </Row>
        ))}
      </ul>
      {text && value?.text === text && roles.length + people.length === 0 && (
        <p role="status">{value.partial ? "The staff directory is not available now." : "Nothing found."}</p>
      )}
    </>
  );
}

function Confirmation({ thread, target, onDone }: { thread: Thread; target: Target; onDone: () => void }): VNode {
  const [note, setNote] = useState("");
  const action = useAction();
  const name = <bdi>{memberName(target)}</bdi>;
  const told = thread.people.filter(({ person }) => person !== target.person);
  const forward = (): void => action.run(() => ask("forward", { key: thread.reply_to, to: target.person, text: note.trim() }).then(onDone));
  return (
    <>
      <p>
        {name} gets this message{thread.replies > 0 && ` and ${count(thread.replies, "later message")} about it`}, and is asked to mark it
        done.{" "}
        {told.length > 0 && (
          <>
            <bdi>{allNames(told)}</bdi> will be told, and can read your note.
          </>
        )}
      </p>
      {thread.page.acknowledgeable && (
        <p class="banner warning">
          <span>This does not answer the STAT, and {name} cannot acknowledge it. Acknowledge or decline it yourself.</span>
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
          <input dir="auto" autocomplete="off" spellcheck={false} onInput={(event) => setNote(event.currentTarget.value)} />
        </label>
      </form>
      <Problem text={action.problem} />
      <button type="button" class="button primary" aria-disabled={action.busy} onClick={forward}>
        <span>Forward to {name}</span>
      </button>
    </>
  );
}

export function Forward({ message, onClose }: { message: Message; onClose: () => void }): VNode {
  const [target, setTarget] = useState<Target>();
  const { value: thread, error } = useLoaded(async () => (await ask("thread", { key: message.key })).thread, []);
  return (
    <Dialog title="Forward" onClose={onClose}>
      <Problem text={error ? explain(error) : ""} />
      {thread && <Quotation quote={quoteOf(thread.page)} />}
      {thread && target ? <Confirmation thread={thread} target={target} onDone={onClose} /> : <Choose onChosen={setTarget} />}
    </Dialog>
  );
}
