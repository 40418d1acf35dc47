// Keeps a history entry for each step into the app and each open dialog, so that the phone's Back does what the app's does. An
// entry holds only its depth, and names nobody. Back must never add one: Chromium would then skip them all, and leave the app.
import { useLayoutEffect, useState } from "preact/hooks";

import { DIALOG_TOGGLED } from "../ui/Dialog";
import { depthOf, parentOf, type View } from "../view";

// It outlives the lock screen, so that unlocking returns to the same place.
let current: View = {};
let redraw: ((view: View) => void) | undefined;
/** The app has asked the browser to go back, which takes effect later. */
let unwinding = false;

const level = (): number => Number(history.state) || 0;
const openDialogs = (): HTMLDialogElement[] => [...document.querySelectorAll<HTMLDialogElement>("dialog[open]")];
const wantedLevel = (): number => depthOf(current) + openDialogs().length;

// A reload keeps the entry, but starts at the list.
if (level() > 0) history.replaceState(null, "");

function syncHistory(): void {
  if (unwinding || !redraw) return;
  const wanted = wantedLevel();
  for (let depth = level() + 1; depth <= wanted; depth++) history.pushState(depth, "");
  unwinding = level() > wanted;
  if (unwinding) history.go(wanted - level());
}

function go(view: View): void {
  current = view;
  redraw?.(view);
}

/** Android's Back closes a dialog by itself. A swipe on an iPhone and a desktop's Back button only move in the history. */
function followBack(): void {
  for (const dialog of openDialogs().reverse()) if (level() < wantedLevel()) dialog.close();
  while (level() < depthOf(current)) go(parentOf(current));
}

// One dialog can replace another, so this waits until both are drawn.
addEventListener(DIALOG_TOGGLED, () => queueMicrotask(syncHistory));
addEventListener("popstate", () => {
  if (!unwinding && redraw) followBack();
  unwinding = false;
  syncHistory();
});

export function useView(): { view: View; go: (view: View) => void } {
  const [view, setView] = useState(current);
  redraw = setView;
  useLayoutEffect(() => () => void (redraw === setView && (redraw = undefined)), []);
  useLayoutEffect(syncHistory, [view]);
  return { view, go };
}
