// The warnings of a verb, before or after it runs.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { explain } from "../errors";
import { type Flags, type Result, run } from "./api";
import { Guidance, stepOfText } from "./Guidance";

const SHOWN = 10;

export const warningsOf = ({ output }: Result<unknown>): string[] => (output[0] as { warnings?: string[] } | undefined)?.warnings ?? [];

export const dryRun = async (verb: string, words: string[], options: Flags = {}): Promise<string[]> =>
  warningsOf(await run(verb, words, { ...options, "dry-run": true }));

export function Warnings({ warnings }: { warnings: string[] }): VNode | null {
  if (warnings.length === 0) return null;
  return (
    <div role="status" class="banner warning">
      <div>
        {warnings.slice(0, SHOWN).map((warning) => (
          <div key={warning}>
            <div>{explain(warning)}</div>
            <Guidance step={stepOfText(warning)} />
          </div>
        ))}
        {warnings.length > SHOWN && <div>And {warnings.length - SHOWN} more.</div>}
      </div>
    </div>
  );
}

/** In the dialog that confirms a removal: which steps, covers and aliases would lose their target. */
export function RemovalWarnings({ verb, name }: { verb: string; name: string }): VNode {
  const [warnings, setWarnings] = useState<string[]>();
  useEffect(() => {
    dryRun(verb, [name]).then(setWarnings, () => setWarnings(["steps, covers and aliases could not be checked for this name"]));
  }, [verb, name]);
  return warnings ? <Warnings warnings={warnings} /> : <p role="status">Checking steps, covers and aliases…</p>;
}
