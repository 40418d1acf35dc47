// The less common things to do with a page. Ending one's own is here, so that no stray tap stops an escalation.
import type { VNode } from "preact";

import { Copy } from "../conversation/Copy";
import { quoteOf } from "../conversation/message";
import { Quotation } from "../conversation/Quotation";
import { ThumbsUp } from "../conversation/Reactions";
import { Recall } from "../conversation/Recall";
import { type Page } from "../device/api";
import { ask } from "../session";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import type { Answer } from "./Answers";
import { mayEnd } from "./steps";

export function Menu({ page, steps, end, onClose }: { page: Page; steps: Answer[]; end: () => void; onClose: () => void }): VNode {
  const { key, mine, work } = page;
  const ends = mayEnd(page);
  const ending = mine ? "End this page" : "Stop waiting for this";
  const stopsStat = ends && work.untaken === true && page.lane === "stat";
  return (
    <Dialog title="This page" onClose={onClose}>
      <Quotation quote={quoteOf(page)} />
      <div class="plain-menu">
        {[...steps, ...(ends && !stopsStat ? [{ label: ending, act: end }] : [])].map(({ label, act }) => (
          <button key={label} type="button" class="button" onClick={() => (onClose(), act())}>
            {label}
          </button>
        ))}
        {stopsStat && (
          <Confirm
            label={ending}
            title="End a STAT that nobody has taken?"
            verb="End the STAT"
            act={() => ask("finish", { key, version: work.version, heading: work.heading }).then(onClose)}
          >
            <Quotation quote={quoteOf(page)} />
            <p>
              {mine ? "It" : "Unless a colleague waits for it too, it"} stops ringing, and nobody else is called. Do this only if the
              patient no longer needs anybody.
            </p>
          </Confirm>
        )}
        <ThumbsUp message={page} onDone={onClose} />
        <Copy message={page} onDone={onClose} />
        {mine && !page.recalled && <Recall message={page} onDone={onClose} />}
      </div>
    </Dialog>
  );
}
