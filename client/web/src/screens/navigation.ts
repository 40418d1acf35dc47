// Keeps a history entry for each step into the app, so that the phone's Back does what the app's does. An entry holds only
// its depth, and names nobody.
import { useEffect, useState } from "preact/hooks";

import { DIALOG_TOGGLED } from "../ui/Dialog";
import { depthOf, parentOf, type View } from "../view";

// It outlives the lock screen, so that unlocking returns to the same place.
let current: View = {};
let redraw: ((view: View) => void) | undefined;
/** The app has asked the browser to go back, which takes effect later. */
let unwinding = false;

const level = (): number => Number(history.state) || 0;

// A reload keeps the entry, but starts at the list.
if (level() > 0) history.replaceState(null, "");

const topDialog = (): HTMLDialogElement | undefined => [...document.querySelectorAll<HTMLDialogElement>("dialog[open]")].at(-1);

/** A dialog over the list needs an entry, or Back would leave the app, and messages would stop. */
const wantedLevel = (): number => Math.max(depthOf(current), redraw && topDialog() ? 1 : 0);

function go(view: View): void {
  current = view;
  redraw?.(view);
  if (unwinding) return;
  for (let depth = level() + 1; depth <= wantedLevel(); depth++) history.pushState(depth, "");
}

function backTo(view: View): void {
  go(view);
  if (unwinding || level() <= wantedLevel()) return;
  unwinding = true;
  history.go(wantedLevel() - level());
}

// One dialog can replace another, so this waits until both are drawn.
addEventListener(DIALOG_TOGGLED, () => queueMicrotask(() => depthOf(current) === 0 && backTo(current)));
addEventListener("popstate", () => {
  const ours = unwinding;
  unwinding = false;
  const dialog = topDialog();
  if (ours) backTo(current);
  else if (dialog) {
    // Android's Back closes a dialog by itself. A swipe on an iPhone and a desktop's Back button only move in the history.
    dialog.close();
    backTo(current);
  } else if (redraw) backTo(level() > 0 ? parentOf(current) : {});
});

export function useView(): { view: View; go: (view: View) => void; backTo: (view: View) => void } {
  const [view, setView] = useState(current);
  redraw = setView;
  useEffect(() => () => void (redraw === setView && (redraw = undefined)), []);
  return { view, go, backTo };
}
