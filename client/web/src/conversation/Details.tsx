// The dialogs of a conversation.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { parseAddress, userChat } from "../address";
import type { Contact, Peer } from "../device/api";
import { explain } from "../errors";
import { Members } from "../groups/Members";
import { type Holding, RoleFacts } from "../roles/Holder";
import { ask, refresh, useLoaded } from "../session";
import { job, moment, peerName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { Icon } from "../ui/Icon";
import { EMPTY } from "./compose";
import { changeDraft, saveDrafts } from "./drafts";
import { Reached } from "./Reach";
import { Outcomes } from "./Recall";
import { notesOn, recipientsOf } from "./recipients";
import { memberNames, progressOf } from "./status";

/** How far a message has got with each recipient. */
export function Receipts({ id, peer, onClose }: { id: string; peer: Peer; onClose: () => void }): VNode {
  const { value, error } = useLoaded(() => ask("message", { id }), [id]);
  const members = value ? recipientsOf(value.message, peer) : [];
  const nameOf = memberNames(members);
  if (value?.message.recalled)
    return (
      <Dialog title="Who has it" onClose={onClose}>
        <Outcomes recall={value.message.recalled} />
      </Dialog>
    );
  return (
    <Dialog title="Who has it" onClose={onClose}>
      <Problem text={error ? explain(error) : ""} />
      {value && members.length === 0 && !value.message.told && <p>It has not been sent to anybody yet.</p>}
      <ul class="members">
        {members.map((member) => {
          const { icon, text, tone } = progressOf(member);
          return (
            <li key={member.person}>
              <bdi>{nameOf(member)}</bdi>
              <span class={`status ${tone}`}>
                <Icon name={icon} />
                {text} {member.time > 0 && moment(member.time)}
              </span>
              {notesOn(member).map((note) => (
                <small key={note}>{note}</small>
              ))}
            </li>
          );
        })}
      </ul>
      {value && <Reached message={value.message} />}
    </Dialog>
  );
}

function Safety({ contact }: { contact: Contact }): VNode {
  const { user, safety, verified, changed } = contact;
  const action = useAction();
  const toggle = (): void => action.run(() => ask("verify", { user, safety, verified: !verified }).finally(refresh));
  return (
    <>
      <h3>Safety number{verified && ": verified"}</h3>
      {changed && !verified && (
        <p class="banner warning">This number has changed. The person has a new device, or someone is impersonating them.</p>
      )}
      <p class="safety">{safety.replace(/\D/g, "").replace(/\d{5}(?!$)/g, "$& ")}</p>
      <p class="hint">Compare it in person or by phone. If you both see the same number, nobody else can read your messages.</p>
      <Problem text={action.problem} />
      <button type="button" class="button" onClick={toggle}>
        {verified ? "Remove verification" : "The numbers match"}
      </button>
    </>
  );
}

interface Props {
  peer: Peer;
  role?: Holding;
  stored: boolean;
  onClose: () => void;
  onDeleted: () => void;
}

export function About({ peer, role, stored, onClose, onDeleted }: Props): VNode {
  const { value } = useLoaded(() => ask("contacts", {}), []);
  const address = parseAddress(peer.chat);
  const contact = value?.contacts.find(({ user, safety }) => userChat(user) === peer.chat && safety);
  const [kept, setKept] = useState(false);
  async function remove(): Promise<void> {
    const { open } = await ask("delete", { chat: peer.chat, keep_open: true });
    changeDraft(peer.chat, EMPTY);
    saveDrafts();
    if (open) setKept(true);
    else onDeleted();
  }
  function close(): void {
    // The change has been seen, so its warning ends.
    if (contact?.changed) ask("verify", { user: contact.user, safety: contact.safety, verified: false }).then(refresh, refresh);
    onClose();
  }
  return (
    <Dialog title={peerName(peer)} onClose={close}>
      <p class="hint" hidden={peer.group !== undefined || role !== undefined}>
        <bdi>{job(peer)}</bdi>
        {job(peer) && " · "}
        {address.kind === "team" ? "A message here goes to every member of the team." : address.name}
      </p>
      {role && <RoleFacts role={role} />}
      {peer.group && <Members id={peer.group.id} />}
      {contact && <Safety contact={contact} />}
      {value && !stored && address.kind === "user" && <p>The safety number appears after the first message.</p>}
      {kept && (
        <p class="banner calm" role="status">
          A page here is still open, so it and the later messages were kept. Answer it, close it or mark it done first.
        </p>
      )}
      {stored && (
        <Confirm label="Delete conversation" title="Delete this conversation?" verb="Delete" act={remove}>
          <p>Its messages, photos and draft are deleted from this device only. Open pages stay, and queued messages are still sent.</p>
          {peer.group?.member && <p>You stay in the group.</p>}
        </Confirm>
      )}
    </Dialog>
  );
}
