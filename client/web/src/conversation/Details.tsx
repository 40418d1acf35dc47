// Why a message has its status, who has it and what has happened to it. The device writes every sentence.
import type { ComponentChildren, VNode } from "preact";

import type { Message } from "../device/api";
import { explain } from "../errors";
import { ask, useLoaded } from "../session";
import { distinctNames, moment, peerOf, visible } from "../text";
import { Problem } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { quoteOf } from "./message";
import { Quotation } from "./Quotation";
import { Reactions } from "./Reactions";
import { Caution, Status } from "./Status";

/** `children` are actions. They come last, where the sheet does not move them as it grows. */
export function Details({ message, onClose, children }: { message: Message; onClose: () => void; children?: ComponentChildren }): VNode {
  const { value, error } = useLoaded(() => ask("details", { key: message.key }), [message]);
  const people = value?.message.people ?? [];
  const nameOf = distinctNames(people.map(peerOf));
  return (
    <Dialog title={message.work ? "What happened" : "This message"} onClose={onClose}>
      <Quotation quote={quoteOf(message)} />
      <p class="standing">
        <Status of={message} />
        <Caution of={message} />
      </p>
      <Reactions of={message} whole />
      <Problem text={error ? explain(error) : ""} />
      {value?.reasons.map((reason) => (
        <p key={reason}>{visible(reason)}</p>
      ))}
      {message.error === "not-encrypted" && !message.recalled && (
        <Confirm label="Send without encryption" title="Send without encryption?" verb="Send" act={() => ask("plain", { id: message.id })}>
          <p>
            This and later messages to this recipient will be readable on the hospital's servers. Do this only for a system, never for a
            person.
          </p>
        </Confirm>
      )}
      <ul class="members" aria-label="Who has it">
        {people.map((member) => (
          <li key={member.person}>
            <bdi>{nameOf(peerOf(member))}</bdi>
            <Status of={member} />
          </li>
        ))}
      </ul>
      <ol class="history" aria-label="History">
        {value?.history.map(({ text, time }, place) => (
          <li key={place}>
            <time>{moment(time)}</time> {visible(text)}
          </li>
        ))}
      </ol>
      {children}
    </Dialog>
  );
}
