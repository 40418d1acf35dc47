// A chat message, or a reply to a page. A tap or right click opens its menu.
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { userChat } from "../address";
import { CallPeer } from "../call/Call";
import type { Message } from "../device/api";
import { clock, LANES, personName, senderName } from "../text";
import { Crossed, EarlierHeading } from "./Context";
import { isBareForward, isQuotable, labelsOf, noticeSender } from "./message";
import { Photo } from "./Photo";
import { Quotation } from "./Quotation";
import { Reactions } from "./Reactions";
import { usePreviewed } from "./reading";
import { SenderIdentity } from "./Sender";
import { Caution, Status } from "./Status";
import { useSwipe } from "./swipe";
import { Text } from "./Text";

/** Opens a dialog about a message, quotes it, shows the message that it quotes, or sends it as a new page. */
export type Act = (action: "details" | "forward" | "reply" | "quoted" | "continue", message: Message) => void;

interface Props {
  message: Message;
  found: boolean;
  /** The message above has the same sender. */
  follows: boolean;
  /** Somebody else in the conversation has the sender's name. */
  namesake: boolean;
  /** The screen has a text field. */
  writable: boolean;
  urgent: boolean;
  act: Act;
}

export function Bubble({ message, found, follows, namesake, writable, urgent, act }: Props): VNode {
  const { mine, recalled, forwarded_to, correction } = message;
  const replaced = correction && message.heading;
  const heading = correction ? undefined : message.heading;
  const item = useRef<HTMLLIElement>(null);
  usePreviewed(item, message);
  useSwipe(item, () => act("reply", message), writable && isQuotable(message));
  const named = !mine && !follows && (message.page_key !== undefined || message.chat !== userChat(message.from));
  const classes = [
    "message",
    mine ? "mine" : "theirs",
    found && "found",
    follows && "follows",
    recalled && "recalled",
    correction && "heading",
    replaced && "replaced",
    heading && "under",
  ];
  const forwarding = forwarded_to && `Forwarded to ${forwarded_to.map(personName).join(", ")}`;
  const caller = noticeSender(message);
  function onTap(event: Event): void {
    if ((event.target as Element).closest("a, button, dialog") ?? getSelection()?.toString()) return;
    event.preventDefault();
    act("details", message);
  }
  return (
    <li ref={item} class={classes.filter(Boolean).join(" ")} data-key={message.key}>
      <div class="bubble" onClick={onTap} onContextMenu={onTap}>
        <bdi class={named ? "sender" : "reader-only"}>{mine ? "You" : senderName(message)}</bdi>
        {named && namesake && <SenderIdentity user={message.from} />}
        {forwarding && !isBareForward(message) && <p class="detail">{forwarding}</p>}
        {message.quote && !recalled && <Quotation quote={message.quote} onShow={() => act("quoted", message)} />}
        {message.photo && <Photo message={message} size={message.photo} />}
        {correction && <span class="tag">{replaced ? "Earlier correction" : "Corrected to"}</span>}
        {urgent && !correction && <span class="tag urgent">{LANES.urgent}</span>}
        {message.announcement && <span class="tag urgent">Urgent announcement</span>}
        <div class="body">
          <Text message={message} found={found} />
          <button type="button" class="meta" title="Details and actions" aria-haspopup="dialog" onClick={() => act("details", message)}>
            <Caution of={message} />
            <time>{[...labelsOf(message), message.caution?.code !== "written" && clock(message.written)].filter(Boolean).join(" · ")}</time>
            <Status of={message} />
          </button>
        </div>
        {/* With its section's heading above and this below, a text has one in view at either edge of the screen. */}
        <EarlierHeading heading={heading} />
        <Crossed of={message} />
        <Reactions of={message} />
      </div>
      {mine && message.status?.failed && (
        <p class="reader-only" role="alert">
          {message.status.text}
        </p>
      )}
      {message.can_continue && (
        <button type="button" class="button primary" onClick={() => act("continue", message)}>
          Send as a new page
        </button>
      )}
      {caller && <CallPeer peer={caller} />}
    </li>
  );
}
