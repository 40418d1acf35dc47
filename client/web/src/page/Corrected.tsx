// Says that a page has been corrected since the user began a text or act, which still belongs to the earlier heading.
import type { VNode } from "preact";

import type { Page } from "../device/api";
import { isCorrectedSince } from "./corrections";

/** `onMove` gives the text or act to the present heading, once that is on the device. */
export function Corrected({ page, began, onMove }: { page: Page; began?: number; onMove: () => void }): VNode | null {
  if (!isCorrectedSince(page, began)) return null;
  return (
    <div class="beside away corrected" role="alert">
      <p>Corrected after you began. Yours stays with the old text.</p>
      {began !== page.work.heading && (
        <button type="button" class="button" onClick={onMove}>
          Use the new text
        </button>
      )}
    </div>
  );
}
