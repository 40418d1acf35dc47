// Who has taken a page, and the button that ends it, for rows and banners.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { ask } from "../session";
import { Problem, useAction } from "../ui/action";
import { Named } from "../ui/Named";
import { useSteady } from "../ui/steady";
import { takersOf } from "./rows";

export function Takers({ message, user }: { message: Message; user: string }): VNode {
  return (
    <>
      {takersOf(message, user).map((phrase) => (
        <span key={phrase.join()} class="taker">
          <Named phrase={phrase} />
        </span>
      ))}
    </>
  );
}

/** `about` is the id of the element that says which page it is. */
export function Done({ message, about }: { message: Message; about?: string }): VNode {
  const action = useAction();
  const { ref, steady, guard } = useSteady<HTMLDivElement>(message.id);
  const done = (): void => action.run(() => ask("done", { key: message.key }));
  return (
    <>
      <div ref={ref} class="answers">
        <button type="button" class="button" aria-describedby={about} aria-disabled={!steady} onClick={guard(done)}>
          Done
        </button>
      </div>
      <Problem text={action.problem} />
    </>
  );
}
