import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { Chat, State } from "../device/api";
import { useDirectChat } from "../direct/direct";
import { reason } from "../errors";
import { count, peerName } from "../text";
import { Icon } from "../ui/Icon";
import { showsOutage } from "./alerts";

const QUIET_MS = 30_000;
const QUIET_DIRECT_MS = 3000; // The conversation goes on, so nothing else shows that the server is gone.

/** Silent through a lift ride or a gateway's restart, and plain about anything longer. */
export function Outage({ state, chats }: { state: State; chats?: Chat[] }): VNode | null {
  const direct = useDirectChat();
  const [long, setLong] = useState(false);
  useEffect(() => {
    if (state.online) return setLong(false);
    // A phone that wakes gets time to reconnect.
    let timer = 0;
    const wait = (): void => {
      clearTimeout(timer);
      if (!document.hidden) timer = setTimeout(() => setLong(true), direct ? QUIET_DIRECT_MS : QUIET_MS);
    };
    wait();
    document.addEventListener("visibilitychange", wait);
    return () => {
      clearTimeout(timer);
      document.removeEventListener("visibilitychange", wait);
    };
  }, [state.online, direct]);

  if (!showsOutage(state, long)) return null;
  if (direct) {
    return (
      <div class="banner warning" role="alert" data-brief="Direct connection only">
        <Icon name="warning" />
        <div>
          <b>Direct connection only.</b>{" "}
          <span class="extra">
            You can still message <bdi>{peerName(chats?.find(({ chat }) => chat === direct) ?? { chat: direct })}</bdi> for a limited time.
          </span>{" "}
          Nobody else can reach you. If it is urgent, call.
        </div>
      </div>
    );
  }
  return (
    <div class="banner warning" role="alert" data-brief="Not connected">
      <Icon name="warning" />
      <div>
        <b>Not connected. If it is urgent, call.</b>{" "}
        <span class="extra">
          New messages cannot reach you.
          {state.waiting > 0 && ` ${count(state.waiting, "message")} will be sent when the connection returns.`}
          {state.why && <small>{reason(state.obstacle ?? "", state.why)}</small>}
        </span>
      </div>
    </div>
  );
}
