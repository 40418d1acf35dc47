// What the user would leave behind by signing out, with the ways to hand it over.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { Status } from "../conversation/Status";
import { offers, type Page } from "../device/api";
import { commitFinishes } from "../page/finishing";
import { Forward } from "../page/Forward";
import type { OwnRoles } from "../roles/held";
import { RoleBar } from "../roles/OwnRoles";
import type { Lists } from "../screens/lists";
import { count, preview } from "../text";
import { unanswered, unfinished } from "./rules";

function Pages({ title, hint, pages }: { title: string; hint: string; pages: Page[] }): VNode | null {
  const [chosen, setChosen] = useState<Page>();
  if (pages.length === 0) return null;
  return (
    <section>
      <h3>{title}</h3>
      <p class="hint">{hint}</p>
      <ul class="choices" aria-label={title}>
        {pages.map((page) => (
          <li key={page.key}>
            <span class="lines">
              <bdi class="excerpt">{preview(page)}</bdi>
              <span class="detail">
                <Status of={page} />
              </span>
            </span>
            {offers(page, "forward") && (
              <button type="button" class="button" aria-haspopup="dialog" onClick={() => setChosen(page)}>
                Forward
              </button>
            )}
          </li>
        ))}
      </ul>
      {chosen && <Forward message={chosen} onClose={() => setChosen(undefined)} />}
    </section>
  );
}

export function OpenWork({ lists, roles, drafts }: { lists?: Lists; roles: OwnRoles; drafts: number }): VNode {
  useEffect(commitFinishes, []);
  const pages = lists?.pages ?? [];
  return (
    <>
      {lists?.replaying && <p class="banner warning">Your recent messages are still loading, so open pages may be missing here.</p>}
      {roles.held.length > 0 && <p>Signing out does not end a role. Unless you hand it over, its pages are still sent to you.</p>}
      <RoleBar own={{ ...roles, others: [] }} />
      <Pages title="Your unfinished pages" hint="Each stays yours until somebody else takes it." pages={unfinished(pages)} />
      <Pages title="Your pages that nobody has taken" hint="This device will not warn you if nobody does." pages={unanswered(pages)} />
      {drafts > 0 && <p class="banner warning">{count(drafts, "unsent draft")} will be erased.</p>}
    </>
  );
}
