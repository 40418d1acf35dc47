// Taking a message back.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { ask, useLoaded } from "../session";
import { Problem, useAction } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Icon } from "../ui/Icon";

/** A message that is still queued is recalled on the device, which needs no connection. */
export function Recall({ message, onDone }: { message: Message; onDone: () => void }): VNode {
  const action = useAction();
  const online = useLoaded(
    () => ask("state", {}),
    [],
    ({ event }) => event === "state",
  ).value?.online;
  const recall = (): Promise<void> => ask("recall", { key: message.key }).then(onDone);
  const notes = (
    <>
      <p class="hint">Recalling removes it from their devices and yours, and a marker stays. You will see whether anybody had read it.</p>
      {online === false && message.state !== "waiting" && (
        <p class="problem">You are offline. They keep it until Wardpost is open and connected again. If it matters, call.</p>
      )}
    </>
  );
  if (message.lane === "stat" && message.work?.untaken && message.work.open) {
    return (
      <Confirm label="Recall" title="Recall a STAT that nobody has taken?" verb="Recall the STAT" act={recall}>
        <p>It stops ringing, and nobody else is called.</p>
        {notes}
      </Confirm>
    );
  }
  return (
    <>
      {notes}
      <Problem text={action.problem} />
      {/* The second tap of a double tap was meant for the button that opened the dialog. */}
      <button type="button" class="button" onClick={({ detail }) => detail < 2 && action.run(recall)}>
        <Icon name="recall" />
        Recall
      </button>
    </>
  );
}
