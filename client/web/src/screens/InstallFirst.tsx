import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { deviceKind } from "../platform/kind";
import { Problem, useAction } from "../ui/action";
import { Panel } from "../ui/Panel";

/** On iOS, a browser tab and the Home Screen app have separate storage, so enrolling in a tab would waste the link. */
export function isIosTab(): boolean {
  return (
    deviceKind() === "iphone" && !matchMedia("(display-mode: standalone)").matches && !("standalone" in navigator && navigator.standalone)
  );
}

export function InstallFirst(): VNode {
  const [copied, setCopied] = useState(false);
  const action = useAction();
  const copy = (): void => action.run(() => navigator.clipboard.writeText(location.href).then(() => setCopied(true)));
  return (
    <Panel title="Add Wardpost to your Home Screen">
      <ol class="steps">
        {location.hash.length > 1 && (
          <li>
            <button type="button" class="button primary" aria-live="polite" onClick={copy}>
              {copied ? "Copied" : "Copy your link"}
            </button>
          </li>
        )}
        <li>
          In Safari, tap <b>Share</b>, then <b>Add to Home Screen</b>.
        </li>
        <li>Open Wardpost from the Home Screen.</li>
        <li>Paste your link there, or scan its QR code.</li>
      </ol>
      <Problem text={action.problem} />
      <p class="hint">Opening your link here has not used it up.</p>
    </Panel>
  );
}
