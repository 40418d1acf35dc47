// Declining a page below STAT, with a reason that its asker's row shows.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Page } from "../device/api";
import { ask } from "../session";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Answers } from "./Answers";
import { Corrected } from "./Corrected";

const REASONS = ["Not my patient", "In theatre", "With an emergency"];

export function Cant({ page, onDone, onClose }: { page: Page; onDone: () => void; onClose: () => void }): VNode {
  const [typed, setTyped] = useState("");
  const [heading, setHeading] = useState(page.work.heading);
  const action = useAction();
  const decline = (text: string): void => action.run(() => ask("cant", { key: page.key, heading, text }).then(onDone));
  return (
    <Dialog title="Why can't you take it?" onClose={onClose}>
      <Corrected page={page} began={heading} onMove={() => setHeading(page.work.heading)} />
      <Answers subject="" of={REASONS.map((label) => ({ label, act: () => decline(label), harmless: true }))} />
      <form autocomplete="off" onSubmit={(event) => (event.preventDefault(), decline(typed.trim()))}>
        <label>
          Another reason (optional)
          <input dir="auto" autocomplete="off" spellcheck={false} value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
        <Problem text={action.problem} />
        <button class="button primary">I can&apos;t take it</button>
      </form>
    </Dialog>
  );
}
