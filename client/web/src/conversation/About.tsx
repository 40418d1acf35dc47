// The details of a conversation: who is in it, its safety number, and deleting it.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { parseAddress, userChat } from "../address";
import type { ChatRow, Contact, Peer } from "../device/api";
import { Members } from "../groups/Members";
import { type Holding, RoleFacts } from "../roles/Holder";
import { ask, refresh, useLoaded } from "../session";
import { job, peerName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { ChatActions } from "./ChatActions";
import { EMPTY } from "./compose";
import { changeDraft, saveDrafts } from "./drafts";

/** With `limited`, the site has history or shared devices, which the number does not cover. */
function Safety({ contact, limited }: { contact: Contact; limited: boolean }): VNode {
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
      <p class="hint">
        Compare it in person or by phone.{" "}
        {limited
          ? "It covers only your personal devices. Settings says who else could read your messages."
          : "If you both see the same number, nobody else can read your messages."}
      </p>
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
  row?: ChatRow;
  stored: boolean;
  onClose: () => void;
  onDeleted: () => void;
}

export function About({ peer, role, row, stored, onClose, onDeleted }: Props): VNode {
  const { value } = useLoaded(() => ask("contacts", {}), []);
  const { value: state } = useLoaded(
    () => ask("state", {}),
    [],
    () => false,
  );
  const address = parseAddress(peer.chat);
  const contact = value?.contacts.find(({ user, safety }) => userChat(user) === peer.chat && safety);
  const [kept, setKept] = useState(false);
  async function remove(): Promise<void> {
    const { open } = await ask("delete", { chat: peer.chat, keep_open: true });
    if (row?.pinned) await ask("preference", { chat: peer.chat, pinned: false });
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
      {row && <ChatActions row={row} onDone={onClose} />}
      {role && <RoleFacts role={role} />}
      {peer.group && <Members id={peer.group.id} />}
      {contact && <Safety contact={contact} limited={(state?.history_hours ?? state?.shift_hours) !== undefined} />}
      {stored && !contact && state?.shift_hours && value?.contacts.some(({ user }) => userChat(user) === peer.chat) && (
        <p>There is no safety number, because one of you uses only shared devices.</p>
      )}
      {value && !stored && address.kind === "user" && <p>The safety number appears after the first message.</p>}
      {kept && (
        <p class="banner calm" role="status">
          A page here is still open, so it and the later messages were kept. Finish it first.
        </p>
      )}
      {stored && (
        <Confirm label="Delete conversation" title="Delete this conversation?" verb="Delete" act={remove}>
          <p>Its messages, photos and draft are deleted from this device only. Open pages stay, and queued messages are still sent.</p>
          {row?.pinned && <p>It is unpinned on all your devices.</p>}
          {peer.group?.member && <p>You stay in the group.</p>}
        </Confirm>
      )}
    </Dialog>
  );
}
