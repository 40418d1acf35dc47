import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";

import { explain } from "../errors";

export interface Action {
  busy: boolean;
  problem: string;
  /** Runs `work` unless another is running, so a double tap acts once. A failure becomes `problem`. */
  run: (work: () => Promise<unknown>) => void;
}

export function useAction(): Action {
  const [{ busy, problem }, set] = useState({ busy: false, problem: "" });
  const running = useRef(false);
  function end(problem: string): void {
    running.current = false;
    set({ busy: false, problem });
  }
  function run(work: () => Promise<unknown>): void {
    if (running.current) return;
    running.current = true;
    set({ busy: true, problem: "" });
    work().then(
      () => end(""),
      (error: unknown) => end(explain(error)),
    );
  }
  return { busy, problem, run };
}

export function Problem({ text }: { text: string }): VNode | null {
  if (!text) return null;
  return (
    <p class="problem" role="alert">
      {text}
    </p>
  );
}
