// Says that a page has been corrected since the user began a text or act, which still belongs to the earlier heading.
import type { VNode } from "preact";

import { EarlierHeading } from "../conversation/Context";
import type { Page } from "../device/api";
import { outdatedHeading } from "./corrections";

/** `onMove` gives the text or act to the present heading, once that is on the device. */
export function Corrected({ page, began, onMove }: { page: Page; began?: number; onMove: () => void }): VNode | null {
  const heading = outdatedHeading(page, began);
  if (!heading) return null;
  return (
    <div class="beside away" role="alert">
      <p>
        The page was corrected after you began. Yours stays with the old text.
        <EarlierHeading heading={heading} />
      </p>
      {began !== page.work.heading && (
        <button type="button" class="button" onClick={onMove}>
          Use the new text
        </button>
      )}
    </div>
  );
}
