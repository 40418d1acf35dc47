// Done, and the draft that goes with it, wait a few seconds for Undo. The wait outlasts the page's screen, and ends at once when the app is hidden or locked.
import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import { EMPTY, isEmpty } from "../conversation/compose";
import { changeDraft, draftOf, releaseDraft, saveDrafts } from "../conversation/drafts";
import type { Manner, Page } from "../device/api";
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
  heading?: number;
  /** How the page's draft is sent, if it is. */
  manner?: Manner;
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

/** The draft stays in the store until the device has accepted it, so nothing is lost if it refuses or the app ends. */
function commit(finish: Finish): void {
  const { key, version, heading, manner } = finish;
  const draft = draftOf(key);
  const fail = (problem: string): void => update(key, { ...finish, timer: undefined, problem });
  if (manner && isEmpty(draft)) return fail("Its text is no longer there.");
  update(key, { ...finish, timer: undefined });
  const text = manner && ({ text: draft.text.trim(), photo: draft.pictures[0], manner, ends_draft: true } as const);
  if (text) releaseDraft(key);
  ask("finish", { key, version, heading, ...text }).then(
    () => (text && changeDraft(key, EMPTY), update(key)),
    (error: unknown) => (
      text && changeDraft(key, {}),
      fail(slugOf(error) === "exists" ? "It has changed, so read it again." : explain(error))
    ),
  );
}

/** Ends every wait for Undo. */
export function commitFinishes(): void {
  for (const finish of [...finishes.values()]) if (finish.timer) commit(finish);
}

document.addEventListener("visibilitychange", () => document.hidden && commitFinishes());
addEventListener("pagehide", commitFinishes);
// A window that is closed takes the device with it, before that has stored the answer.
addEventListener("beforeunload", (event) => {
  if ([...finishes.values()].some(({ problem }) => !problem)) event.preventDefault();
  commitFinishes();
});

export function finishSoon({ key, chat, work: { version, heading } }: Page, manner?: Manner): void {
  const finish = { key, chat, version, manner, heading: (manner && draftOf(key).heading) ?? heading };
  saveDrafts();
  update(key, { ...finish, timer: setTimeout(() => commit(finish), UNDO_MS) });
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
export function Undo({ finish: { key, manner, timer, problem }, onOpen }: { finish: Finish; onOpen?: () => void }): VNode {
  const subject = onOpen ? "The page that you left" : "This page";
  const failure = `${subject} is not done${manner ? ", and your answer was not sent" : ""}. ${problem}`;
  return (
    <div class={`banner undo ${problem ? "warning" : "calm"}`} role="alert">
      <p>{problem ? failure : manner ? "Sending your answer, and finishing." : `${subject} will be marked done.`}</p>
      {/* The second tap of a double tap was meant for Done. */}
      {timer && (
        <button type="button" class="button" onClick={({ detail }) => detail < 2 && (update(key), onOpen?.())}>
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
