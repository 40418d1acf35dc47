// Overtime: the user of a shift device has signed in again, and the link gives the session a later end.
import type { VNode } from "preact";

import type { State } from "../device/api";
import { explain, slugOf } from "../errors";
import { ask, useLoaded } from "../session";
import { ending } from "../text";
import { Problem } from "../ui/action";
import { Panel } from "../ui/Panel";

/** The store must be open. It tries again whenever the connection returns, because repeating is harmless. */
export function Extend({ state, link, onDismiss }: { state: State; link: string; onDismiss: () => void }): VNode {
  const { value: done, error } = useLoaded(
    async () => state.online && ask("extend", { link }),
    [link, state.online],
    () => false,
  );
  let problem = error && !done ? explain(error) : "";
  if (slugOf(error) === "denied") problem = "This link cannot extend a session. Sign in again, or ask for a shift card.";
  if (slugOf(error) === "full") problem = "This session cannot be extended. Tap Sign out, and a new one begins.";
  return (
    <Panel title={done ? "You can keep working" : "Extend your session"}>
      <p role="status">
        {done || problem ? `This session ends at ${ending(state.until ?? 0)}.` : "Waiting for the hospital's servers. Stay on this page…"}
      </p>
      <Problem text={problem} />
      <button type="button" class={done ? "button primary" : "button"} onClick={onDismiss}>
        {done || problem ? "Open messages" : "Cancel"}
      </button>
    </Panel>
  );
}
