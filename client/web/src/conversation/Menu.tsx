// What can be done with one message.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { Dialog } from "../ui/Dialog";
import { Icon } from "../ui/Icon";
import { type Act, actionsOf, quoteOf } from "./message";
import { Quotation } from "./Quotation";
import { Recall } from "./Recall";

interface Props {
  message: Message;
  /** The user can write in the conversation. */
  writable: boolean;
  act: Act;
  onClose: () => void;
}

export function Menu({ message, writable, act, onClose }: Props): VNode {
  const offers = actionsOf(message, writable);
  return (
    <Dialog title={message.mine ? "Your message" : "This message"} onClose={onClose}>
      <Quotation quote={quoteOf(message)} />
      <div class="actions">
        {offers.reply && (
          <button type="button" class="button" onClick={() => act("reply", message)}>
            <Icon name="reply" />
            Reply
          </button>
        )}
        {offers.forward && (
          <button type="button" class="button" onClick={() => act("forward", message)}>
            <Icon name="forward" />
            Forward
          </button>
        )}
      </div>
      {offers.recall && <Recall message={message} onDone={onClose} />}
    </Dialog>
  );
}
