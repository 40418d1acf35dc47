// What has been typed but not sent. It follows the typing into the device's encrypted store, and is kept nowhere else.
import { useEffect, useState } from "preact/hooks";

import { isRole } from "../address";
import { ask } from "../session";
import { afterMoving, afterOpening, type Draft, EMPTY, isWorthKeeping } from "./compose";

const SAVE_MS = 500;

const drafts = new Map<string, Draft>();
/** The drafts that the store has, or has been sent. */
const stored = new Map<string, Draft>();
/** The chats whose draft has changed since. */
const unsaved = new Set<string>();
/** The chats whose draft the store has refused. */
const refused = new Set<string>();
const changes = new EventTarget();
let timer: number | undefined;
let loading: Promise<void> | undefined;

export const draftOf = (chat: string): Draft => drafts.get(chat) ?? EMPTY;
export const hasUnsavedDrafts = (): boolean => unsaved.size + refused.size > 0;

/**
 * A refused draft stays in memory, and typing does not try it again: in full storage each attempt disconnects the device, and
 * fails the messages that share its commit.
 */
export function saveDrafts(): void {
  clearTimeout(timer);
  timer = undefined;
  for (const chat of unsaved) {
    const draft = draftOf(chat);
    const before = stored.get(chat);
    const keep = isWorthKeeping(draft);
    if (keep ? refused.has(chat) : !before) continue;
    refused.delete(chat);
    const { text, lane, subject, teamOnly, quote, fresh, added, picture = "" } = draft;
    const photo = picture === before?.picture ? undefined : picture;
    if (keep) stored.set(chat, draft);
    else stored.delete(chat);
    ask("draft", { chat, draft: keep ? { text, lane, subject, teamOnly, quote, fresh, added } : null, photo }).catch(() => {
      stored.set(chat, EMPTY); // What the store has is unknown, so the next save replaces all of it.
      refused.add(chat);
    });
  }
  unsaved.clear();
  changes.dispatchEvent(new Event("change"));
}

function saveEveryDraft(): void {
  for (const chat of refused) unsaved.add(chat);
  refused.clear();
  saveDrafts();
}

// A phone may end a hidden page without notice.
document.addEventListener("visibilitychange", () => document.hidden && saveEveryDraft());
addEventListener("pagehide", saveEveryDraft);

export function changeDraft(chat: string, members: Partial<Draft>): void {
  drafts.set(chat, { ...draftOf(chat), ...members });
  unsaved.add(chat);
  timer ??= setTimeout(saveDrafts, SAVE_MS);
}

/** Call it when the user opens a conversation. A role that they have `searched` for starts a new page. */
export function openDraft(chat: string, searched: boolean): void {
  const fresh = searched && isRole(chat);
  if (fresh || drafts.has(chat)) changeDraft(chat, afterOpening(draftOf(chat), fresh));
}

export function moveDraft(from: string, to: string): void {
  const moved = afterMoving(draftOf(from), draftOf(to));
  if (!moved) return;
  changeDraft(to, moved);
  changeDraft(from, EMPTY);
}

/** Leaves the stored draft to `send`, which deletes it in the message's commit. After a crash, exactly one of them is there. */
export function releaseDraft(chat: string): void {
  unsaved.delete(chat);
  refused.delete(chat);
  if (stored.has(chat)) stored.set(chat, EMPTY);
  changes.dispatchEvent(new Event("change"));
}

/** Clears the memory when the store closes or is erased. */
export function forgetDrafts(): void {
  for (const collection of [drafts, stored, unsaved, refused]) collection.clear();
  loading = undefined;
}

async function load(): Promise<void> {
  for (const chat of (await ask("drafts", {})).chats) {
    const { draft, photo } = await ask("draft", { chat });
    const restored = { ...EMPTY, ...draft, picture: photo };
    if (!stored.has(chat)) stored.set(chat, restored);
    if (!drafts.has(chat)) drafts.set(chat, restored);
  }
}

/** Returns the chats that have a draft, or undefined until the store has been read. */
export function useDrafts(): string[] | undefined {
  const [chats, setChats] = useState<string[]>();
  useEffect(() => {
    const update = (): void => setChats([...drafts.keys()].filter((chat) => isWorthKeeping(draftOf(chat))));
    // Messages must be readable even if the drafts are not.
    loading ??= load().catch(() => (loading = undefined));
    void loading.then(update);
    changes.addEventListener("change", update);
    return () => changes.removeEventListener("change", update);
  }, []);
  return chats;
}

export function useDraft(chat: string): [Draft, (change: Partial<Draft>) => void] {
  const [, show] = useState<Draft>();
  function change(members: Partial<Draft>): void {
    changeDraft(chat, members);
    show(draftOf(chat));
  }
  return [draftOf(chat), change];
}
