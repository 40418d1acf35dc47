import type { ComponentChildren, VNode } from "preact";
import { useId, useRef } from "preact/hooks";

import { formatAddress, isRole, parseAddress } from "../address";
import { draftOf } from "../conversation/drafts";
import { usePreviewed } from "../conversation/reading";
import { briefStatusOf, capacityOf, takerOf } from "../conversation/status";
import type { Chat, Lists, Message, Peer } from "../device/api";
import { useRecheck } from "../platform/recheck";
import { ask, useLoaded } from "../session";
import { brief, LANES, namesakesAmong, peerName, preview } from "../text";
import { Avatar } from "../ui/Avatar";
import { Icon } from "../ui/Icon";
import { Identity } from "../ui/Identity";
import type { Open } from "../view";
import { draftsOnly, draftTag, type OpenItem, previewedOf, rowsOf, unreadElsewhere, writerOf } from "./rows";
import { Done, Takers } from "./Taken";

const ITEMS_SHOWN = 3;
const RECHECK_MS = 60_000;

interface RowProps {
  peer: Peer;
  style?: string;
  time?: number;
  current?: boolean;
  /** Somebody else in the list has the same name. */
  namesake?: boolean;
  onClick: () => void;
  children?: ComponentChildren;
  /** Further lines of the row, and further controls after it. */
  notes?: ComponentChildren;
  below?: ComponentChildren;
}

export function Row({ peer, style = "", time, current, namesake, onClick, children, notes, below }: RowProps): VNode {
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
          {notes}
        </span>
      </button>
      {below}
    </li>
  );
}

export function Preview({ message }: { message: Message }): VNode {
  const status = message.mine ? briefStatusOf(message) : undefined;
  // Ticks alone would say that the recipient has it.
  const spelled = status?.tone === "failed" || takerOf(message)?.by === "cover";
  const text = useRef<HTMLSpanElement>(null);
  usePreviewed(text, message);
  const writer = writerOf(message);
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
        {message.overtaken && "Out of order: "}
        {message.recovered && !message.overtaken && "May be outdated: "}
        {message.passed_by && "Passed on: "}
        {writer && (
          <>
            <bdi>{writer}</bdi>:{" "}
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

/** With `quoted`, it shows which message it stands for, unless that text is outdated. */
function Item({
  item,
  chat,
  quoted,
  user,
  show,
}: {
  item: OpenItem;
  chat: Chat;
  quoted: boolean;
  user: string;
  show: Props["show"];
}): VNode {
  const { message, why, look, offersDone } = item;
  const id = useId();
  return (
    <div class="open-item">
      <button type="button" id={id} class="lines" onClick={() => show(chat, message)}>
        <span class="line">
          <bdi class={`tag ${look}`}>{why}</bdi>
          <span class="reader-only">{peerName(chat)}</span>
        </span>
        {quoted && message.withdrawn?.reason !== "replaced" && (
          <span class="line detail">
            <Preview message={message} />
          </span>
        )}
        {message.key !== previewedOf(chat).key && <Takers message={message} user={user} />}
      </button>
      {offersDone && <Done message={message} about={id} />}
    </div>
  );
}

/** Stands on the Back button of a conversation. */
export function UnreadElsewhere({ chats, current }: { chats: Chat[]; current: string }): VNode | null {
  const { count, lane } = unreadElsewhere(chats, current);
  if (count === 0) return null;
  return (
    <span class={`count elsewhere ${lane}`}>
      {count > 99 ? "99+" : count}
      {lane !== "routine" && <span aria-hidden="true">!</span>}
      <span class="reader-only"> unread in other conversations{lane !== "routine" && `, including ${LANES[lane]}`}</span>
    </span>
  );
}

interface Props {
  lists: Lists;
  user: string;
  /** The chats that have a draft. */
  drafts: string[];
  current?: string;
  open: Open;
  show: (chat: Chat, message: Message) => void;
}

export function ChatList({ lists, user, drafts, current, open, show }: Props): VNode {
  const { chats } = lists;
  useRecheck(RECHECK_MS); // An unanswered message leaves the top as it ages.
  const unbegun = draftsOnly(drafts, chats);
  if (chats.length + unbegun.length === 0)
    return <p class="scroll empty">No messages yet. Find a colleague or a team by name to write the first.</p>;
  const hasNamesake = namesakesAmong(chats);
  return (
    <ul class="scroll rows">
      {rowsOf(lists).map(({ chat, style, priority, items }) => (
        <Row
          key={chat.chat}
          peer={chat}
          style={style}
          time={previewedOf(chat).written}
          current={chat.chat === current}
          namesake={hasNamesake(chat)}
          onClick={() => open(chat)}
          notes={<Takers message={previewedOf(chat)} user={user} />}
          below={
            <>
              {items.slice(0, ITEMS_SHOWN).map((item) => (
                <Item
                  key={item.message.key}
                  item={item}
                  chat={chat}
                  quoted={items.length > 1 || item.message.key !== previewedOf(chat).key}
                  user={user}
                  show={show}
                />
              ))}
              {items.length > ITEMS_SHOWN && <p class="open-item detail">And {items.length - ITEMS_SHOWN} more in this conversation</p>}
            </>
          }
        >
          <Preview message={previewedOf(chat)} />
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
