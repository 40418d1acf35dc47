// What has been typed but not sent. It follows the typing into the device's encrypted store, and is kept nowhere else.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";

import { ask } from "../session";
import { type Draft, EMPTY, isEmpty, isWorthKeeping, restored } from "./compose";

const SAVE_MS = 500;

/** Where a draft was typed: a chat, or the key of a page. A symbol stands for a dialog, whose draft is not stored. */
export type Slot = string | number | symbol;

const nameOf = (slot: Slot): { chat?: string; page?: number } => (typeof slot === "number" ? { page: slot } : { chat: String(slot) });

const drafts = new Map<Slot, Draft>();
/** The drafts that the store has, or has been sent. */
const stored = new Map<Slot, Draft>();
/** The slots whose draft has changed since. */
const unsaved = new Set<Slot>();
/** The slots whose draft the store has refused. */
const refused = new Set<Slot>();
const changes = new EventTarget();
let timer: number | undefined;
let loading: Promise<void> | undefined;

export const draftOf = (slot: Slot): Draft => drafts.get(slot) ?? EMPTY;
export const hasUnsavedDrafts = (): boolean => unsaved.size + refused.size > 0;

/**
 * A refused draft stays in memory, and typing does not try it again: in full storage each attempt disconnects the device, and
 * fails the messages that share its commit.
 */
export function saveDrafts(): void {
  clearTimeout(timer);
  timer = undefined;
  for (const slot of unsaved) {
    const draft = draftOf(slot);
    const before = stored.get(slot);
    const keep = isWorthKeeping(draft);
    if (keep ? refused.has(slot) : !before) continue;
    refused.delete(slot);
    const { text, lane, urgent, heading, announces, quote, pictures } = draft;
    const photo = before !== EMPTY && pictures === before?.pictures ? undefined : pictures.join();
    if (keep) stored.set(slot, draft);
    else stored.delete(slot);
    ask("draft", { ...nameOf(slot), draft: keep ? { text, lane, urgent, heading, announces, quote } : null, photo }).catch(() => {
      stored.set(slot, EMPTY); // What the store has is unknown, so the next save replaces all of it.
      refused.add(slot);
    });
  }
  unsaved.clear();
  changes.dispatchEvent(new Event("change"));
}

function saveEveryDraft(): void {
  for (const slot of refused) unsaved.add(slot);
  refused.clear();
  saveDrafts();
}

// A phone may end a hidden page without notice.
document.addEventListener("visibilitychange", () => document.hidden && saveEveryDraft());
addEventListener("pagehide", saveEveryDraft);

export function changeDraft(slot: Slot, members: Partial<Draft>): void {
  drafts.set(slot, { ...draftOf(slot), ...members });
  changes.dispatchEvent(new Event("edit"));
  if (typeof slot === "symbol") return;
  unsaved.add(slot);
  timer ??= setTimeout(saveDrafts, SAVE_MS);
}

/** Does nothing if either draft could be spoiled. */
export function moveDraft(from: Slot, to: Slot): void {
  const moved = draftOf(from);
  if (moved === EMPTY || moved.scaling || !isEmpty(draftOf(to))) return;
  changeDraft(to, { ...moved, quote: undefined, heading: undefined });
  changeDraft(from, EMPTY);
  drafts.delete(from);
}

/** Leaves the stored draft to `send`, which deletes it in the message's commit. After a crash, exactly one of them is there. */
export function releaseDraft(slot: Slot): void {
  unsaved.delete(slot);
  refused.delete(slot);
  if (stored.has(slot)) stored.set(slot, EMPTY);
  changes.dispatchEvent(new Event("change"));
}

/** Clears the memory when the store closes or is erased. */
export function forgetDrafts(): void {
  for (const collection of [drafts, stored, unsaved, refused]) collection.clear();
  loading = undefined;
}

async function load(): Promise<void> {
  const { chats, pages = [] } = await ask("drafts", {});
  for (const slot of [...chats, ...pages]) {
    const { draft, photo } = await ask("draft", nameOf(slot));
    if (!stored.has(slot)) stored.set(slot, restored(draft, photo));
    if (!drafts.has(slot)) drafts.set(slot, restored(draft, photo));
  }
}

/** Returns the slots that have a draft, or undefined until the store has been read. */
export function useDrafts(): Slot[] | undefined {
  const [slots, setSlots] = useState<Slot[]>();
  useEffect(() => {
    const update = (): void => setSlots([...drafts.keys()].filter((slot) => isWorthKeeping(draftOf(slot))));
    // Messages must be readable even if the drafts are not.
    loading ??= load().catch(() => (loading = undefined));
    void loading.then(update);
    changes.addEventListener("change", update);
    return () => changes.removeEventListener("change", update);
  }, []);
  return slots;
}

/** Follows one fact about a draft, so that typing redraws only what depends on the text. */
export function useDraft<Fact>(slot: Slot, factOf: (draft: Draft) => Fact): Fact {
  const [, show] = useState<Fact>(factOf(draftOf(slot)));
  useLayoutEffect(() => {
    const update = (): void => show(factOf(draftOf(slot)));
    update();
    changes.addEventListener("edit", update);
    return () => changes.removeEventListener("edit", update);
  }, [slot]);
  return factOf(draftOf(slot));
}
