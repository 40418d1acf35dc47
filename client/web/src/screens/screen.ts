// Which screen an enrolled device shows. Only "home" shows messages.
import type { State } from "../device/api";

export type Screen = "already-enrolled" | "refused" | "cannot-open" | "unlock" | "require-pin" | "offer-biometric" | "home";

export interface Situation {
  /** The app was opened with an enrolment link. */
  link: boolean;
  /** The padlock or inactivity has covered the screen. */
  covered: boolean;
  /** A PIN has just been chosen, on a device that can check a face or finger. */
  newPin: boolean;
}

/** Whether names and text must stay hidden until the user unlocks. */
export const isHidden = ({ locked, pin }: State, covered: boolean): boolean => locked || (covered && pin);

export function screenOf(state: State, { link, covered, newPin }: Situation): Screen {
  if (link) return "already-enrolled";
  if (state.refused) return "refused";
  if (state.locked && !state.pin) return "cannot-open";
  if (isHidden(state, covered)) return "unlock";
  if (state.pin_required && !state.pin) return "require-pin";
  if (newPin && state.pin) return "offer-biometric";
  return "home";
}

/**
 * When a new version may start without being asked for. A restart closes the store, and with a PIN messages then stop until
 * it is entered. So that is `never` while they arrive, and `at-once` when the cluster has refused this version.
 */
export type UpdateMoment = "never" | "before-use" | "in-a-pause" | "at-once";

/** `link`: the app was opened with an enrolment link. `over`: a shared device is signing out. */
export function updateMomentOf(state: State | undefined, link: boolean, over: boolean): UpdateMoment {
  if (!state || over) return "never";
  if (state.obstacle === "version") return "at-once";
  if (link) return "never";
  if (state.enrolled && state.locked) return "in-a-pause";
  return state.enrolled && state.pin ? "never" : "before-use";
}
