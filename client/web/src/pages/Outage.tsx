import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { State } from "../device/api";
import { count, sentence } from "../text";
import { Icon } from "../ui/Icon";

const QUIET_MS = 30_000;

/** Silent through a lift ride or a gateway's restart, and plain about anything longer. */
export function Outage({ state }: { state: State }): VNode | null {
  const [long, setLong] = useState(false);
  useEffect(() => {
    if (state.online) return setLong(false);
    // A phone that wakes gets time to reconnect.
    let timer = 0;
    const wait = (): void => {
      clearTimeout(timer);
      if (!document.hidden) timer = setTimeout(() => setLong(true), QUIET_MS);
    };
    wait();
    document.addEventListener("visibilitychange", wait);
    return () => {
      clearTimeout(timer);
      document.removeEventListener("visibilitychange", wait);
    };
  }, [state.online]);

  if (state.online || !long) return null;
  return (
    <div class="banner warning" role="alert">
      <Icon name="warning" />
      <div>
        <b>Not connected. If it is urgent, call.</b> New messages cannot reach you.
        {state.waiting > 0 && ` ${count(state.waiting, "message")} will be sent when the connection returns.`}
        {state.why && <small>{sentence(state.why)}</small>}
      </div>
    </div>
  );
}
