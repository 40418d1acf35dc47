// Adds chosen, pasted and dropped pictures to a draft.
import type { RefObject } from "preact";
import { useEffect } from "preact/hooks";

import { explain } from "../errors";
import { pictureOf } from "../platform/picture";
import { visible } from "../text";
import { changeDraft, draftOf, type Slot } from "./drafts";

/** As WP_DRAFT_PHOTOS_MAX in the device core. */
export const PHOTOS_MAX = 6;

/** Pictures are prepared one at a time, which keeps their order and spares a phone's memory. */
let queue = Promise.resolve();

async function prepare(slot: Slot, file: File): Promise<void> {
  const result = await pictureOf(file).catch((error: unknown) => ({ problem: `${visible(file.name)} was not added. ${explain(error)}` }));
  const { scaling = [], pictures, problem } = draftOf(slot);
  if (!scaling.includes(file)) return; // The draft was discarded.
  const rest = scaling.filter((other) => other !== file);
  const change = typeof result === "string" ? { pictures: [...pictures, result] } : { problem: `${problem} ${result.problem}`.trim() };
  changeDraft(slot, { ...change, scaling: rest.length > 0 ? rest : undefined });
}

/** Too many are all refused, so that the user chooses which to leave out. */
export function attach(slot: Slot, files: File[]): void {
  const { scaling = [], pictures } = draftOf(slot);
  if (files.length === 0) return;
  if (pictures.length + scaling.length + files.length > PHOTOS_MAX)
    return changeDraft(slot, { problem: `Nothing was added. You can send up to ${PHOTOS_MAX} photos at once.` });
  changeDraft(slot, { scaling: [...scaling, ...files], problem: "" });
  for (const file of files) queue = queue.then(() => prepare(slot, file));
}

// A browser would open a file that is dropped elsewhere in place of the app, and messages would stop.
for (const type of ["dragover", "drop"] as const)
  addEventListener(type, (event) => void (event.dataTransfer?.types.includes("Files") && event.preventDefault()));

/** Takes the files that are pasted into, or dropped on, the screen or dialog of a text field. */
export function useDroppedFiles(field: RefObject<HTMLElement | null>, slot: Slot): void {
  useEffect(() => {
    const screenOf = (element: Element | null): Element | null | undefined => element?.closest("dialog, section");
    function take(event: Event, data: DataTransfer | null): void {
      if (!data?.files.length || screenOf(event.target as Element) !== screenOf(field.current)) return;
      // A word processor or spreadsheet also offers a picture of the text that was copied.
      if (event.type === "paste" && data.types.includes("text/html") && data.getData("text/plain").trim()) return;
      event.preventDefault();
      attach(slot, [...data.files]);
    }
    const end = new AbortController();
    document.addEventListener("paste", (event) => take(event, event.clipboardData), { signal: end.signal });
    document.addEventListener("drop", (event) => take(event, event.dataTransfer), { signal: end.signal });
    return () => end.abort();
  }, [slot]);
}
