import type { VNode } from "preact";

import type { Phrase } from "../text";

export function Named({ phrase: [before, name, after] }: { phrase: Phrase }): VNode {
  return (
    <>
      {before}
      <bdi>{name}</bdi>
      {after}
    </>
  );
}
