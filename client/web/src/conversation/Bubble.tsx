import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { CallNow, CallPeer, CallPerson } from "../call/Call";
import type { Message } from "../device/api";
import { ask } from "../session";
import { clock, LANES, senderName } from "../text";
import { Confirm } from "../ui/Confirm";
import { Icon, IconButton } from "../ui/Icon";
import { Named } from "../ui/Named";
import { Acknowledgement } from "./Acknowledgement";
import { type Act, actionsOf, appearanceOf, isPressing, noticeSender, passingOf, readersOf } from "./message";
import { Photo } from "./Photo";
import { Quotation } from "./Quotation";
import { usePreviewed } from "./reading";
import { ringLinesOf } from "./rings";
import { SenderIdentity } from "./Sender";
import { capacityOf, labelsOf, whyHere } from "./status";
import { useSwipe } from "./swipe";
import { Text } from "./Text";

const STUCK_MS = 10_000;

/** Whether an urgent or STAT message has been queued for so long that its writer should use another way. */
function useStuck(message: Message): boolean {
  const queued = isPressing(message);
  const [stuck, setStuck] = useState(false);
  useEffect(() => {
    const timer = queued ? setTimeout(() => setStuck(true), STUCK_MS) : undefined;
    return () => clearTimeout(timer);
  }, [queued]);
  return queued && stuck;
}

interface Props {
  message: Message;
  found: boolean;
  /** It is an open STAT, all of which has been on screen. */
  shown: boolean;
  /** It was exchanged with an earlier holder of the username. */
  inherited: boolean;
  /** The message above has the same sender. */
  follows: boolean;
  /** Somebody else in the conversation has the sender's name. */
  namesake: boolean;
  /** The user can write in the conversation. */
  writable: boolean;
  act: Act;
}

export function Bubble({ message, found, shown, inherited, follows, namesake, writable, act }: Props): VNode {
  const item = useRef<HTMLLIElement>(null);
  const stuck = useStuck(message);
  usePreviewed(item, message);
  const offers = actionsOf(message, writable);
  useSwipe(item, () => act("reply", message), offers.reply);
  const appearance = appearanceOf(message, { stuck, inherited, follows });
  const { status, showsSender, reader } = appearance;
  const classes = ["message", message.mine ? "mine" : "theirs", message.lane, found && "found", follows && "follows"];
  if (message.recalled) classes.push("recalled");
  if (appearance.ended) classes.push("settled");
  const passing = passingOf(message);
  const capacity = passing && message.addressed ? "" : capacityOf(message);
  const caller = noticeSender(message);
  const progress = status && (
    <>
      <Icon name={status.icon} />
      {status.text}
    </>
  );
  return (
    <li ref={item} class={classes.filter(Boolean).join(" ")} data-key={message.key}>
      <div class="bubble">
        {passing && (
          <p class="passed">
            <Icon name="forward" />
            <span>
              <Named phrase={passing} />
            </span>
          </p>
        )}
        <bdi class={showsSender ? "sender" : "reader-only"}>{message.mine ? "You" : senderName(message)}</bdi>
        {showsSender && namesake && <SenderIdentity user={message.from} />}
        {message.lane !== "routine" && <span class={`tag ${message.lane}`}>{LANES[message.lane]}</span>}
        {capacity && (
          <p class="addressed">
            <b>
              <bdi>{capacity}</bdi>
            </b>
            {whyHere(message) && `. ${whyHere(message)}`}
          </p>
        )}
        {!capacity && whyHere(message) && <p class="addressed">{whyHere(message)}</p>}
        {message.quote && !message.recalled && <Quotation quote={message.quote} onShow={() => act("quoted", message)} />}
        {message.photo && <Photo message={message} size={message.photo} />}
        {(message.text || message.recalled) && <Text message={message} found={found} />}
        <Acknowledgement message={message} read={shown ? undefined : () => item.current?.scrollIntoView()} />
        {readersOf(message).map((phrase) => (
          <p key={phrase[0]} class="readers">
            <Named phrase={phrase} />
          </p>
        ))}
        <p class="meta">
          <span class="tools">
            {offers.reply && !message.mine && (
              <IconButton name="reply" label="Reply to this message" onClick={() => act("reply", message)} />
            )}
            {(offers.reply || offers.recall) && <IconButton name="more" label="More actions" onClick={() => act("menu", message)} />}
          </span>
          {labelsOf(message).map((label) => (
            <span key={label}>{label} ·</span>
          ))}
          <time>{clock(message.written)}</time>
          {status && appearance.listsRecipients ? (
            <button type="button" class={`status ${status.tone}`} aria-haspopup="dialog" onClick={() => act("receipts", message)}>
              {progress}
            </button>
          ) : (
            status && <span class={`status ${status.tone}`}>{progress}</span>
          )}
        </p>
      </div>
      {appearance.warnings.map((warning) => (
        <p key={warning} class={`note ${appearance.warningTone}`} role={message.mine && !inherited ? "alert" : undefined}>
          <Icon name="warning" />
          {warning}
        </p>
      ))}
      {ringLinesOf(message).map((phrase) => (
        <p class="note ring" role="status">
          <Icon name="call" />
          <span>
            <Named phrase={phrase} />
          </span>
        </p>
      ))}
      {!reader && <CallNow message={message} />}
      {caller && <CallPeer peer={caller} />}
      {reader && <CallPerson person={reader} />}
      {appearance.offersPlain && (
        <Confirm label="Send without encryption" title="Send without encryption?" verb="Send" act={() => ask("plain", { id: message.id })}>
          <p>
            This and later messages to this recipient will be readable on the hospital's servers. Do this only for a system, never for a
            person.
          </p>
        </Confirm>
      )}
    </li>
  );
}
