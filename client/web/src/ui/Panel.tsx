import type { ComponentChildren, VNode } from "preact";

/** A page with one task, shown before the conversations. */
export function Panel({ title, children }: { title: string; children?: ComponentChildren }): VNode {
  return (
    <main class="panel">
      <img class="logo" src="icon.svg" alt="" width="64" height="64" />
      <h1>{title}</h1>
      {children}
    </main>
  );
}
