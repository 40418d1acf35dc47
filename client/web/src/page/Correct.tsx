// Correcting one's own page, for example because it names the wrong bed.
import type { VNode } from "preact";

import { EMPTY } from "../conversation/compose";
import { changeDraft, useDraft } from "../conversation/drafts";
import { isPage, type Page } from "../device/api";
import { ask } from "../session";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import type { Show } from "../view";

export function Correct({ page, show, onClose }: { page: Page; show: Show; onClose: () => void }): VNode {
  const { key } = page;
  const slot = Symbol.for(`correct ${page.id}`); // The text outlasts a stray tap that closes the dialog.
  const text = useDraft(slot, (draft) => draft.text) || undefined;
  const changed = text !== undefined && text.trim() !== "" && text.trim() !== page.text;
  const action = useAction();
  async function send(): Promise<void> {
    const photo = page.photo && (await ask("photo", { key })).data;
    const { message } = await ask("correct", { key, text: text?.trim() ?? "", photo });
    changeDraft(slot, EMPTY);
    onClose();
    if (isPage(message) && message.key !== key) show(message);
  }
  return (
    <Dialog title="Correct this page" onClose={onClose}>
      <form autocomplete="off" onSubmit={(event) => (event.preventDefault(), changed && action.run(send))}>
        <label>
          The whole page, corrected
          <textarea
            rows={3}
            dir="auto"
            autocomplete="off"
            spellcheck={false}
            defaultValue={text ?? page.text}
            onInput={(event) => changeDraft(slot, { text: event.currentTarget.value })}
          />
        </label>
        <p class="hint">
          {page.work.corrects_in_place
            ? "This replaces the text on the same page. Earlier replies stay with the old text. Whoever has taken or answered the page is rung."
            : "This page cannot be changed. It is recalled, and your text is sent as a new page, without the replies."}
          {page.photo && " The photo is kept."}
        </p>
        <Problem text={action.problem} />
        <button class="button primary" aria-disabled={!changed}>
          {page.work.corrects_in_place ? "Send the correction" : "Recall and send a new page"}
        </button>
      </form>
    </Dialog>
  );
}
