// The answer to a STAT: the buttons that give it, and who gave it.
import type { VNode } from "preact";

import { type Message, versionOf } from "../device/api";
import { ask } from "../session";
import { Problem, useAction } from "../ui/action";
import { Icon } from "../ui/Icon";
import { Named } from "../ui/Named";
import { useSteady } from "../ui/steady";
import { acknowledgementOf, answersOf, closureOf, declineOf, offersDecline } from "./message";

interface Props {
  message: Message;
  /** Present while a part of the message has not been on screen. It takes the place of Acknowledge. */
  read?: () => void;
  /** The buttons wait while it is false. */
  ready?: () => boolean;
  onAcknowledged?: () => void;
}

export function Answers({ message, read, ready, onAcknowledged }: Props): VNode {
  const { key, declinable } = message;
  const action = useAction();
  const subject = [versionOf(message), declinable, read === undefined].join();
  const { ref, steady, guard } = useSteady<HTMLDivElement>(subject, ready);
  const acknowledge = (): void => action.run(() => ask("acknowledge", { key }).then(onAcknowledged));
  const decline = (): void => action.run(() => ask("decline", { key }));
  return (
    <>
      <div ref={ref} class="answers">
        {read ? (
          <button type="button" class="button acknowledge" onClick={read}>
            Read it all
          </button>
        ) : (
          <button type="button" class="button acknowledge" aria-disabled={!steady} onClick={guard(acknowledge)}>
            Acknowledge
          </button>
        )}
        {offersDecline(message) && (
          <button type="button" class="button" aria-disabled={!steady} onClick={guard(decline)}>
            Decline
          </button>
        )}
      </div>
      <Problem text={action.problem} />
    </>
  );
}

/** For the sender, who has settled the matter in another way. */
export function Close({ message }: Pick<Props, "message">): VNode {
  const action = useAction();
  const { ref, steady, guard } = useSteady<HTMLButtonElement>(message.id);
  const close = (): void => action.run(() => ask("close", { key: message.key }));
  return (
    <>
      <button ref={ref} type="button" class="button extra" aria-disabled={!steady} onClick={guard(close)}>
        Handled: close STAT
      </button>
      <Problem text={action.problem} />
    </>
  );
}

/** It appears where Acknowledge stood, so it too ignores a second tap. */
function Done({ message }: Pick<Props, "message">): VNode {
  const action = useAction();
  const { ref, steady, guard } = useSteady<HTMLDivElement>(message.id);
  const finish = (): void => action.run(() => ask("done", { key: message.key }));
  return (
    <div ref={ref} class="answers">
      <button type="button" class="button done" aria-disabled={!steady} onClick={guard(finish)}>
        {message.handed_on ? "Done for me" : "Done"}
      </button>
      <Problem text={action.problem} />
    </div>
  );
}

export function Acknowledgement({ message, read }: Pick<Props, "message" | "read">): VNode {
  const decline = declineOf(message);
  const closure = closureOf(message);
  return (
    <>
      {answersOf(message).map((phrase, place) => (
        <p key={place} class="acknowledged" role="status">
          <Icon name="sent" />
          <span>
            <Named phrase={phrase} />
          </span>
        </p>
      ))}
      {acknowledgementOf(message) === "queued" && (
        <p class="acknowledged" role="status">
          <Icon name="waiting" />
          Acknowledgement queued
        </p>
      )}
      {decline && (
        <p class="acknowledged" role="status">
          <Icon name={decline.icon} />
          {decline.text}
        </p>
      )}
      {closure && (
        <p class="acknowledged" role="status">
          <Icon name="sent" />
          {closure}
        </p>
      )}
      {message.acknowledgeable && <Answers message={message} read={read} />}
      {message.taken && <Done message={message} />}
      {message.closable && (
        <div class="answers">
          <Close message={message} />
        </div>
      )}
    </>
  );
}
