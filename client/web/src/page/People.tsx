// Who has a page. They all get its replies, so everybody can see them.
import type { VNode } from "preact";

import type { PageList } from "../device/api";
import { distinctNames, peerOf } from "../text";

/** While only one person has the page, its status names them already. */
export function People({ list }: { list?: PageList }): VNode | null {
  if (!list || list.people.length < 2) return null;
  const nameOf = distinctNames(list.people.map(peerOf));
  const names = (awaited: boolean): string =>
    list.people
      .filter((person) => (person.awaited ?? false) === awaited)
      .map((person) => (person.mine ? "you" : nameOf(peerOf(person))))
      .join(", ");
  const parts = [names(false) && `With ${names(false)}`, names(true) && `Still awaited: ${names(true)}`];
  return (
    <p class="detail page-people" dir="auto">
      {parts.filter(Boolean).join(" · ")}
    </p>
  );
}
