// The pages that have left the user's list, newest first.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Peer } from "../device/api";
import { explain } from "../errors";
import { ask, useLoaded } from "../session";
import { Problem } from "../ui/action";
import { Bar } from "../ui/Bar";
import type { Show } from "../view";
import { PageRow } from "./PageRow";

const BATCH = 50;

export function Finished({ peers, current, show, onBack }: { peers: Peer[]; current?: number; show: Show; onBack: () => void }): VNode {
  const [before, setBefore] = useState<number>();
  const { value: pages, error } = useLoaded(async () => (await ask("pages", { before, count: BATCH })).pages, [before]);
  return (
    <>
      <Bar title="Finished pages" onBack={before ? () => setBefore(undefined) : onBack} />
      <div key={before} class="scroll" aria-busy={!pages}>
        <Problem text={error ? explain(error) : ""} />
        <ul>
          {pages?.map((page) => (
            <PageRow key={page.key} page={page} peers={peers} current={page.key === current} show={show} />
          ))}
        </ul>
        {pages?.length === 0 && <p class="empty">No {before && "earlier "}pages are finished.</p>}
        {pages?.length === BATCH && (
          <button type="button" class="link-row" onClick={() => setBefore(pages.at(-1)?.key)}>
            Show earlier pages
          </button>
        )}
      </div>
    </>
  );
}
