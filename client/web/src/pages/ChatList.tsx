import type { ComponentChildren, VNode } from "preact";
import { useRef } from "preact/hooks";

import { formatAddress, isRole, parseAddress } from "../address";
import { draftOf } from "../conversation/drafts";
import { usePreviewed } from "../conversation/reading";
import { briefStatusOf, capacityOf, takerOf } from "../conversation/status";
import type { Chat, Message, Peer } from "../device/api";
import { ask, useLoaded } from "../session";
import { brief, LANES, namesakesAmong, peerName, preview, senderName } from "../text";
import { Avatar } from "../ui/Avatar";
import { Icon } from "../ui/Icon";
import { Identity } from "../ui/Identity";
import type { Open } from "../view";
import { draftsOnly, draftTag, rowsOf } from "./rows";

interface RowProps {
  peer: Peer;
  style?: string;
  time?: number;
  current?: boolean;
  /** Somebody else in the list has the same name. */
  namesake?: boolean;
  onClick: () => void;
  children?: ComponentChildren;
}

export function Row({ peer, style = "", time, current, namesake, onClick, children }: RowProps): VNode {
  return (
    <li>
      <button type="button" class={`row ${style}`} aria-current={current ? "true" : undefined} onClick={onClick}>
        <Avatar peer={peer} />
        <span class="lines">
          <span class="line">
            <bdi class="name">{peerName(peer)}</bdi>
            {time !== undefined && <time>{brief(time)}</time>}
          </span>
          {namesake && (
            <span class="line detail">
              <Identity peer={peer} />
            </span>
          )}
          <span class="line detail">{children}</span>
        </span>
      </button>
    </li>
  );
}

export function Preview({ message }: { message: Message }): VNode {
  const status = message.mine ? briefStatusOf(message) : undefined;
  // Ticks alone would say that the recipient has it.
  const spelled = status?.tone === "failed" || takerOf(message)?.by === "cover";
  const text = useRef<HTMLSpanElement>(null);
  usePreviewed(text, message);
  return (
    <>
      {status && (
        <span class={`status ${status.tone}`}>
          <Icon name={status.icon} />
          <span class={spelled ? undefined : "reader-only"}>{status.text}:</span>
        </span>
      )}
      {message.addressed && isRole(message.addressed.chat) && (
        <span class="status">
          <Icon name="role" />
          <span class="reader-only">{capacityOf(message)}:</span>
        </span>
      )}
      <span ref={text} class="preview">
        {message.unauthenticated && "Sender not verified: "}
        {parseAddress(message.chat).kind !== "user" && !message.mine && !message.change && (
          <>
            <bdi>{senderName(message)}</bdi>:{" "}
          </>
        )}
        <bdi>{preview(message)}</bdi>
      </span>
    </>
  );
}

/** A draft to somebody with whom there is no conversation yet. */
function DraftRow({ chat, current, open }: { chat: string; current: boolean; open: Open }): VNode {
  const address = parseAddress(chat);
  const { value } = useLoaded(
    async () => (address.kind === "team" ? {} : ask("profile", { user: formatAddress(address) })),
    [],
    ({ event }) => event === "names",
  );
  const peer = { ...value, chat };
  return (
    <Row peer={peer} current={current} onClick={() => open(peer)}>
      {address.kind === "user" && <Identity peer={peer} />}
      <DraftTag chat={chat} />
    </Row>
  );
}

function DraftTag({ chat }: { chat: string }): VNode {
  return <span class="tag">{draftTag(draftOf(chat).lane)}</span>;
}

interface Props {
  chats: Chat[];
  /** The chats that have a draft. */
  drafts: string[];
  current?: string;
  open: Open;
}

export function ChatList({ chats, drafts, current, open }: Props): VNode {
  const unbegun = draftsOnly(drafts, chats);
  if (chats.length + unbegun.length === 0)
    return <p class="scroll empty">No messages yet. Find a colleague or a team by name to write the first.</p>;
  const hasNamesake = namesakesAmong(chats);
  return (
    <ul class="scroll rows">
      {rowsOf(chats).map(({ chat, style, priority }) => (
        <Row
          key={chat.chat}
          peer={chat}
          style={style}
          time={chat.last.written}
          current={chat.chat === current}
          namesake={hasNamesake(chat)}
          onClick={() => open(chat)}
        >
          <Preview message={chat.last} />
          {drafts.includes(chat.chat) && <DraftTag chat={chat.chat} />}
          {priority && <span class={`tag ${priority}`}>{LANES[priority]}</span>}
          {chat.unread > 0 && (
            <span class="count">
              {chat.unread}
              <span class="reader-only"> unread</span>
            </span>
          )}
        </Row>
      ))}
      {unbegun.map((chat) => (
        <DraftRow key={chat} chat={chat} current={chat === current} open={open} />
      ))}
    </ul>
  );
}
