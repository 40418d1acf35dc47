// The clocks of client/device/host.h. A browser has none that runs through sleep, or that stops while a page is frozen.

const WALL_STEP_MS = 1000;
const FROZEN_MS = 20_000; // A running device reads the clocks at least every 15 s.

let lastSteadyMs = performance.now();
let lastWallMs = Date.now();
let bootMs = 1;
let awakeMs = 1;

/** A wall clock that jumps ahead counts as sleep. That can shorten a lease, but never extend it. */
export function readClocks(): [bootMs: number, awakeMs: number, wallMs: number] {
  const steadyMs = performance.now();
  const wallMs = Date.now();
  const steadyStep = steadyMs - lastSteadyMs;
  const wallStep = wallMs - lastWallMs;
  bootMs += wallStep > steadyStep + WALL_STEP_MS ? wallStep : steadyStep;
  awakeMs += steadyStep > FROZEN_MS ? 0 : steadyStep;
  lastSteadyMs = steadyMs;
  lastWallMs = wallMs;
  return [bootMs, awakeMs, Math.max(wallMs, 0)];
}
