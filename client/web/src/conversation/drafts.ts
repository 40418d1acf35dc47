// What has been typed but not sent. It is kept in memory only, because only the device's store is encrypted.
import { useState } from "preact/hooks";

import type { Lane, Picture } from "../device/api";

export interface Draft {
  text: string;
  lane: Lane;
  picture?: Picture;
}

export const EMPTY: Draft = { text: "", lane: "routine", picture: undefined };
const drafts = new Map<string, Draft>();

export const draftOf = (chat: string): Draft => drafts.get(chat) ?? EMPTY;
export const forgetDrafts = (): void => drafts.clear();

export function useDraft(chat: string): [Draft, (change: Partial<Draft>) => void] {
  const [, show] = useState<Draft>();
  function change(members: Partial<Draft>): void {
    const draft = { ...draftOf(chat), ...members };
    drafts.set(chat, draft);
    show(draft);
  }
  return [draftOf(chat), change];
}
