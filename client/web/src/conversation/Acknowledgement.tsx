// The acknowledgement of a STAT: the button that gives it, and who gave it.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { ask } from "../session";
import { moment, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Icon } from "../ui/Icon";

export function AcknowledgeButton({ message, onDone }: { message: Message; onDone?: () => void }): VNode {
  const action = useAction();
  const acknowledge = (): void => action.run(() => ask("acknowledge", { key: message.key }).then(onDone));
  return (
    <>
      <button type="button" class="button acknowledge" onClick={acknowledge}>
        Acknowledge
      </button>
      <Problem text={action.problem} />
    </>
  );
}

export function Acknowledgement({ message }: { message: Message }): VNode {
  const answer = message.acknowledged;
  return (
    <>
      {answer && answer.by !== "delivery" && answer.unsent !== "refused" && (
        <p class="acknowledged" role="status">
          <Icon name={answer.unsent ? "waiting" : "sent"} />
          {answer.unsent ? (
            "Acknowledgement queued"
          ) : (
            <span>
              Acknowledged by <bdi>{visible(answer.name || answer.person)}</bdi>
              {answer.by === "cover" && " (cover)"}, {moment(answer.time)}
            </span>
          )}
        </p>
      )}
      {message.acknowledgeable && <AcknowledgeButton message={message} />}
    </>
  );
}
