// Ends a shift device's session, on request or by itself, and removes its user from the browser.
//
// The order is:
//
// 1. The request `sign-out` closes the store, and returns an MQTT packet that can only retire the device, and
//    with it the user's earlier shift devices.
// 2. The packet goes into localStorage, and is sent until a gateway confirms it, for at most a day.
// 3. The push subscription, notifications, badge and clipboard are cleared.
// 4. The store and its key are erased.
// 5. The page reloads. A tab that has lost the device to another tab reloaded at that moment.
//
// The store is erased last, so an interrupted end is repeated at the next start. The page then reloads, because its memory holds
// drafts, names and pictures that must not reach the next user.
import { useEffect, useRef } from "preact/hooks";

import type { Requests, State, Unsent } from "../device/api";
import { explain, slugOf } from "../errors";
import { clearNotifications, unsubscribe } from "../platform/notify";
import { ask, eraseDevice, refresh } from "../session";
import { now } from "../text";
import { keep } from "./kept";
import { retire } from "./retirement";
import { type EndNote, isOver } from "./rules";

const BROWSER_WAIT_MS = 2000;
const BUSY_RETRY_MS = 200;

let closed = false;
let problem = "";
/** An enrolment link with which the app was opened. It is the next user's, and so survives the reload. */
let nextLink = "";

function reload(address: string): void {
  history.replaceState(null, "", address);
  location.reload();
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** The device is busy while it checks a PIN. */
async function askSignOut(discard: boolean, onlyHere: boolean): Promise<Requests["sign-out"][1]> {
  for (; ; await pause(BUSY_RETRY_MS)) {
    try {
      return await ask("sign-out", { discard, only_here: onlyHere });
    } catch (error) {
      if (slugOf(error) !== "busy") throw error;
    }
  }
}

/** Removes what the browser holds outside the app. Any of it may be unsupported, denied or slow. */
export function clearBrowser(): Promise<unknown> {
  const steps = [unsubscribe, clearNotifications, () => navigator.clearAppBadge()];
  return Promise.allSettled(steps.map(async (step) => step()));
}

async function erase(packet: string | undefined, note: EndNote | undefined): Promise<void> {
  if (closed) return;
  closed = true;
  keep("note", note);
  refresh();
  const steps = Promise.allSettled([packet && retire(packet), clearBrowser(), navigator.clipboard.writeText("")]);
  await Promise.race([steps, pause(BROWSER_WAIT_MS)]);
  try {
    await eraseDevice();
    reload(nextLink || location.pathname);
  } catch (error) {
    problem = explain(error);
    refresh();
  }
}

/**
 * Ends the session if nothing is left to send, or with `discard`. Otherwise it changes nothing, and returns what is left.
 * Whoever discards messages on a `locked` screen may not be their writer, so the welcome page then says how many there were.
 * The user's sessions on other shared devices end too, unless the screen is locked or they are `kept`.
 */
export async function signOut({ discard = false, locked = false, kept = false }): Promise<Unsent | undefined> {
  const { connect, ...left } = await askSignOut(discard, locked || kept);
  if (!connect) return left;
  void erase(connect, locked && left.unsent > 0 ? { at: now(), automatic: false, unsent: left.unsent } : undefined);
  return undefined;
}

async function expire(until: number): Promise<void> {
  const reply = await askSignOut(true, true).catch(() => undefined);
  await erase(reply?.connect, { at: Math.min(until, now()), automatic: true, unsent: reply?.unsent });
}

/** Ends the session when it is over. `problem` says why erasing has failed. */
export function useShift(state: State | undefined, link: string): { over: boolean; problem: string } {
  nextLink = link;
  const over = state !== undefined && isOver(state);
  useEffect(() => void (over && !closed && expire(state.until ?? 0)), [over]);

  // Signing in begins a shift, so it ends the time off duty that began with the last one.
  const isNew = useRef(false);
  isNew.current ||= state?.enrolled === false;
  useEffect(() => {
    if (isNew.current && state?.until && state.online) void ask("duty", { off_duty: false }).then(() => (isNew.current = false), refresh);
  }, [state?.until, state?.online]);

  // A tab that loses the device to another cannot see the session end, so it drops its memory at once.
  const used = useRef(false);
  used.current ||= state?.until !== undefined;
  useEffect(() => () => void (used.current && setTimeout(reload, 0, location.pathname)), []);
  return { over: over || closed, problem };
}
