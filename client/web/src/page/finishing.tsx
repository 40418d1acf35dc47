// Done waits a few seconds for Undo. The wait outlasts the page's screen, and ends at once when the app is hidden or locked.
import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import type { Page } from "../device/api";
import { explain, slugOf } from "../errors";
import { ask } from "../session";
import { IconButton } from "../ui/Icon";

const UNDO_MS = 5000;

/** It holds no text, so it may outlive the lock screen. Without `timer`, the device has been asked. */
export interface Finish {
  key: number;
  chat: string;
  /** As it was at the tap, so that the device refuses if the page has changed since. */
  version: number;
  timer?: number;
  problem?: string;
}

const finishes = new Map<number, Finish>();
const changes = new EventTarget();

function update(key: number, finish?: Finish): void {
  clearTimeout(finishes.get(key)?.timer);
  if (finish) finishes.set(key, finish);
  else finishes.delete(key);
  changes.dispatchEvent(new Event("change"));
}

function commit({ key, chat, version }: Finish): void {
  update(key, { key, chat, version });
  ask("finish", { key, version }).then(
    () => update(key),
    (error: unknown) =>
      update(key, { key, chat, version, problem: slugOf(error) === "exists" ? "It has changed, so read it again." : explain(error) }),
  );
}

/** Ends every wait for Undo. */
export function commitFinishes(): void {
  for (const finish of [...finishes.values()]) if (finish.timer) commit(finish);
}

document.addEventListener("visibilitychange", () => document.hidden && commitFinishes());
addEventListener("pagehide", commitFinishes);

export function finishSoon({ key, chat, work: { version } }: Page): void {
  update(key, { key, chat, version, timer: setTimeout(() => commit({ key, chat, version }), UNDO_MS) });
}

/** For the home screen. When the lock screen replaces that, nothing waits any longer. */
export function useFinishes(): Finish[] {
  const [, redraw] = useState<Event>();
  useLayoutEffect(() => {
    changes.addEventListener("change", redraw);
    return () => {
      changes.removeEventListener("change", redraw);
      commitFinishes();
    };
  }, []);
  return [...finishes.values()];
}

/** `onOpen` is given away from the page's own screen. */
export function Undo({ finish: { key, timer, problem }, onOpen }: { finish: Finish; onOpen?: () => void }): VNode {
  const subject = onOpen ? "The page that you left" : "This page";
  return (
    <div class={`banner undo ${problem ? "warning" : "calm"}`} role="alert">
      <p>{problem ? `${subject} is not done. ${problem}` : `${subject} will be marked done.`}</p>
      {/* The second tap of a double tap was meant for Done. */}
      {timer && (
        <button type="button" class="button" onClick={({ detail }) => detail < 2 && update(key)}>
          Undo
        </button>
      )}
      {problem && onOpen && (
        <button type="button" class="button" onClick={onOpen}>
          Open
        </button>
      )}
      {problem && <IconButton name="close" label="Dismiss" onClick={() => update(key)} />}
    </div>
  );
}
