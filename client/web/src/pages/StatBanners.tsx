// The banners that stay above every screen while a STAT has no answer.
import type { VNode } from "preact";

import { AcknowledgeButton } from "../conversation/Acknowledgement";
import { coversTold } from "../conversation/status";
import { isUnread, type Message, type Peer } from "../device/api";
import { ask } from "../session";
import { peerName, preview } from "../text";
import { Problem, useAction } from "../ui/action";

interface Props {
  message: Message;
  peer: Peer;
  /** Another one takes its place when it is dealt with. */
  more: boolean;
  show: () => void;
}

/** Acknowledging also opens the message, because the banner may show only its beginning. */
export function Unacknowledged({ message, peer, more, show }: Props): VNode {
  return (
    <div class="banner stat unanswered">
      <div>
        <button type="button" onClick={show}>
          {isUnread(message) && "Unread "}STAT: <bdi>{peerName(peer)}</bdi>
        </button>
        <p class="excerpt" dir="auto">
          {message.unauthenticated && "(Sender not verified) "}
          {(message.late || message.claimed !== undefined) && "(May be old) "}
          {preview(message)}
        </p>
        {more && <small>More are waiting.</small>}
      </div>
      <AcknowledgeButton message={message} onDone={show} />
    </div>
  );
}

export function Overdue({ message, peer, more, show }: Props): VNode {
  const action = useAction();
  return (
    <div class="banner stat unanswered" role="alert">
      <div>
        <button type="button" onClick={show}>
          STAT not acknowledged. Call <bdi>{peerName(peer)}</bdi> now.
        </button>
        <p>{coversTold(message)}</p>
        {more && <small>More are overdue.</small>}
      </div>
      <button type="button" class="button" onClick={() => action.run(() => ask("dismiss", { key: message.key }))}>
        Dismiss
      </button>
      <Problem text={action.problem} />
    </div>
  );
}
