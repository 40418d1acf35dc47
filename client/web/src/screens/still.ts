// Keeps a list from moving under a finger, which would open another patient's page.
//
// A row moves only when new work arrives, or after 15 seconds without a touch, and then takes no tap for 0.4
// seconds.
import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

import type { Page } from "../device/api";
import { absenceMs } from "../platform/presence";
import { shield } from "../ui/steady";
import { type Sections, sectionsOf, withHeld } from "./sections";

const REST_MS = 15_000;
const LOOK_MS = 1000;

/** A row keeps its place until the user has left the list alone for a while, or `occasion` changes. New work appears at once. */
export function useSections(pages: Page[], finishing: number[], occasion: unknown): Sections {
  const last = useRef<{ sections: Sections; occasion: unknown } | undefined>(undefined);
  const [, redraw] = useState(0);
  const wanted = sectionsOf(pages, finishing);
  const before = last.current?.occasion === occasion && !document.hidden && absenceMs() < REST_MS ? last.current?.sections : undefined;
  const sections = before ? withHeld(before, wanted) : wanted;
  last.current = { sections, occasion };
  useEffect(() => {
    const timer = before && setInterval(() => absenceMs() >= REST_MS && redraw(Date.now()), LOOK_MS);
    return () => clearInterval(timer);
  }, [before === undefined]);
  return sections;
}

/** A row that has moved all the same takes no tap for a moment. */
export function useShieldedRows(frame: RefObject<HTMLElement | null>): void {
  const places = useRef(new Map<HTMLElement, number>());
  useLayoutEffect(() => {
    const { top = 0, height = 0 } = frame.current?.getBoundingClientRect() ?? {};
    const rows = height > 0 ? [...(frame.current?.querySelectorAll("li") ?? [])] : [];
    const now = new Map(rows.map((row) => [row, top + row.offsetTop]));
    if (places.current.size > 0) for (const [row, place] of now) if (places.current.get(row) !== place) shield(row);
    places.current = now;
  });
}
