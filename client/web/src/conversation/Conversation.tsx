import type { VNode } from "preact";
import { useCallback, useRef, useState } from "preact/hooks";

import { parseAddress, SERVICE_CHAT } from "../address";
import { CallIcon } from "../call/Call";
import type { Chat, Message, Peer } from "../device/api";
import { useDirect, useDirectChat } from "../direct/direct";
import { groupSize } from "../groups/Members";
import { PeerOffDuty } from "../pages/Duty";
import { Holder, RoleWarning, useHolding } from "../roles/Holder";
import { ask, refresh } from "../session";
import { peerName } from "../text";
import { Avatar } from "../ui/Avatar";
import { Banners } from "../ui/Banners";
import { hasKeyboard, useFocus } from "../ui/focus";
import { IconButton } from "../ui/Icon";
import { Identity } from "../ui/Identity";
import type { Open } from "../view";
import { Composer } from "./Composer";
import { About, Receipts } from "./Details";
import { moveDraft } from "./drafts";
import { endingOf } from "./entries";
import { Forward } from "./Forward";
import { useHistory } from "./history";
import { Menu } from "./Menu";
import { type Act, noticeSender } from "./message";
import { useShown } from "./reading";
import { Timeline } from "./Timeline";

interface Props {
  peer: Peer;
  /** Absent until the first message. */
  chat?: Chat;
  at?: number;
  open: Open;
  onBack: () => void;
  /** What Back leads to: the count of messages that are unread elsewhere. */
  badge?: VNode;
}

export function Conversation({ peer, chat, at, open, onBack, badge }: Props): VNode {
  const history = useHistory(peer.chat, chat?.unread ?? 0, chat?.last.key ?? 0, at);
  const list = useRef<HTMLDivElement>(null);
  const shown = useShown(list, history.messages);
  const [about, setAbout] = useState(false);
  const [dialog, setDialog] = useState<{ action: string; key: number }>();
  const [replying, setReplying] = useState<{ message: Message }>();
  const chosen = history.messages?.find(({ key }) => key === dialog?.key);
  // The menu reports that it has closed after the dialog that it leads to has opened.
  const close = (): void => setDialog((now) => (now === dialog ? undefined : now));
  const act = useCallback<Act>((action, message) => {
    const key = message.quote?.key;
    setDialog({ action, key: message.key });
    if (action === "reply") setReplying({ message });
    if (action === "quoted" && key) ask("thread", { key }).then(({ thread }) => thread && open({ chat: thread.chat }, key), refresh);
  }, []);
  const started = chat?.last.change === "create" && chat.unread === 0; // Its starter has come to write.
  const title = useFocus<HTMLHeadingElement>(chat !== undefined && !started && !hasKeyboard());
  const last = history.messages?.at(-1);
  const { newest, behind, answerable } = endingOf(chat, history.messages ?? [], at);
  const outside = peer.group?.member === false;
  const service = peer.chat === SERVICE_CHAT;
  const writable = !service && !outside;
  const caller = last && noticeSender(last);
  const role = useHolding(peer.chat, chat?.last.key);
  const showNewest = (): void => open(peer);
  useDirect(peer.chat);
  const direct = useDirectChat() === peer.chat;

  const writeToCover: Open = (cover) => {
    moveDraft(peer.chat, cover.chat);
    open(cover);
  };

  const address = parseAddress(peer.chat);
  function detail(): VNode | string {
    if (role) return <Holder role={role} />;
    if (peer.group) return groupSize(peer.group);
    return service ? "Notices from the service" : address.kind === "team" ? "Team" : <Identity peer={peer} />;
  }
  return (
    <section class="conversation" aria-label="Conversation" data-direct={direct}>
      <header class="bar">
        <IconButton name="back" label="Back" onClick={onBack} />
        {badge}
        <Avatar peer={peer} />
        <div class="lines">
          <h1 ref={title} tabIndex={-1}>
            <bdi>{peerName(peer)}</bdi>
          </h1>
          <p class={role ? "detail holder" : "detail"}>{detail()}</p>
        </div>
        {!service && !peer.group && <CallIcon peer={peer} />}
        <IconButton name="info" label="Details" onClick={() => setAbout(true)} />
      </header>
      <Timeline
        reused={chat?.reused}
        chat={peer.chat}
        list={list}
        shown={shown}
        history={history}
        at={at}
        showNewest={behind ? showNewest : undefined}
        writable={writable}
        act={act}
      />
      <Banners>
        {chat?.changed && (
          <button type="button" class="banner warning" data-brief="Safety number changed" onClick={() => setAbout(true)}>
            Safety number changed. Tap for details
          </button>
        )}
        {address.kind === "user" && <PeerOffDuty peer={peer} open={writeToCover} />}
        {role && <RoleWarning role={role} />}
      </Banners>
      {caller && (
        <button type="button" class="banner calm" onClick={() => open(caller)}>
          <b>
            Write to <bdi>{peerName(caller)}</bdi>
          </b>
        </button>
      )}
      {outside && <p class="banner calm">You are not in this group, so you cannot write to it.</p>}
      {writable && (
        <Composer
          chat={peer.chat}
          name={peerName(peer)}
          newest={newest}
          answerable={answerable}
          started={started}
          shown={shown}
          pagers={chat?.pagers}
          role={role}
          messages={history.messages}
          replying={replying}
          onSent={() => at && showNewest()}
        />
      )}
      {about && <About peer={peer} role={role} stored={chat !== undefined} onClose={() => setAbout(false)} onDeleted={onBack} />}
      {chosen && dialog?.action === "receipts" && <Receipts id={chosen.id} peer={peer} onClose={close} />}
      {chosen && dialog?.action === "menu" && <Menu message={chosen} writable={writable} act={act} onClose={close} />}
      {chosen && dialog?.action === "forward" && <Forward message={chosen} onClose={close} />}
    </section>
  );
}
