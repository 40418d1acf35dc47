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
