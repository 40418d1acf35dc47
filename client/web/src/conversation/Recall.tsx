// Taking a message back, and what became of it for each recipient.
import type { VNode } from "preact";

import type { Message, Recall as Recalled } from "../device/api";
import { ask, useLoaded } from "../session";
import { Problem, useAction } from "../ui/action";
import { Icon } from "../ui/Icon";
import { recallMustWait } from "./message";
import { memberNames, OUTCOMES } from "./status";

/** A part of the message's menu. */
export function Recall({ message, onDone }: { message: Message; onDone: () => void }): VNode {
  const action = useAction();
  const online = useLoaded(
    () => ask("state", {}),
    [],
    ({ event }) => event === "state",
  ).value?.online;
  const recall = (): void => action.run(() => ask("recall", { key: message.key }).then(onDone));
  return (
    <>
      <p class="hint">
        Recalling removes it from their devices and yours, and a marker stays. You will see whether anybody had read it.
        {message.lane === "stat" && " The STAT stops ringing, and nobody else is called."}
      </p>
      {recallMustWait(message, online) && (
        <p class="problem">You are offline. They keep it until Wardpost is open and connected again. If it matters, call.</p>
      )}
      <Problem text={action.problem} />
      {/* The second tap of a double tap was meant for the button that opened the menu. */}
      <button type="button" class="button danger" onClick={({ detail }) => detail < 2 && recall()}>
        <Icon name="recall" />
        Recall
      </button>
    </>
  );
}

export function Outcomes({ recall: { people = [], counts, partial } }: { recall: Recalled }): VNode {
  const unlisted = Object.values(counts ?? {}).reduce((sum, number) => sum + number, 0) - people.length;
  const nameOf = memberNames(people);
  return (
    <>
      <ul class="members">
        {people.map(({ person, name, outcome }) => (
          <li key={person}>
            <bdi>{nameOf({ person, name })}</bdi>
            <span class={`status ${OUTCOMES[outcome].tone}`}>
              <Icon name={OUTCOMES[outcome].icon} />
              {OUTCOMES[outcome].text}
            </span>
          </li>
        ))}
      </ul>
      {unlisted > 0 && <p class="hint">And {unlisted} more.</p>}
      {partial && <p class="hint">For anybody else, it is not confirmed.</p>}
    </>
  );
}
