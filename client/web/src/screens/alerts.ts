// Which banners stand above the screens and on the lock screen.
import type { Message, Overview, State, Work } from "../device/api";
import type { Push } from "../platform/push";
import { count } from "../text";

export type Alert = NonNullable<Work["alert"]> | "unseen" | "correction";

/** A correction that has to be opened has a banner of its own, unless it rings as a STAT. */
function has({ alert, unseen, owes_correction }: Work, wanted: Alert): boolean | undefined {
  if (wanted === "unseen") return unseen;
  if (wanted === "correction") return owes_correction && alert !== "answer";
  return alert === wanted;
}

/** The messages that have this alert, most pressing first. The page that is `open` needs no banner. */
export function alerting(overview: Overview | undefined, alert: Alert, open?: number): Message[] {
  const { pages = [], delayed = [] } = overview ?? {};
  const followUps =
    alert === "call"
      ? delayed.filter(({ work, page_key }) => !work && !pages.some((page) => page.key === page_key && page.work.alert === alert))
      : [];
  return [...pages.filter(({ key, work }) => has(work, alert) && key !== open), ...followUps];
}

/** Whether a STAT still needs its notification. */
export const hasStat = (overview: Overview): boolean => alerting(overview, "answer").length + alerting(overview, "unseen").length > 0;

/** Whether something unread is more than routine. A routine page can have an urgent reply. */
export const hasUrgent = ({ pages }: Overview): boolean =>
  pages.some(
    ({ unread, lane, last_reply, urgent_reply }) => urgent_reply ?? (unread && (lane !== "routine" || last_reply?.lane === "urgent")),
  );

export interface LockedAlert {
  text: string;
  look: "stat" | "warning" | "calm";
}

/** What is waiting, without names or text. */
export function lockedAlertsOf(overview: Overview | undefined, unread: number): LockedAlert[] {
  const alerts: LockedAlert[] = [];
  const stat = overview && hasStat(overview);
  if (stat) alerts.push({ text: "A STAT is waiting for you", look: "stat" });
  if (alerting(overview, "changed").length + alerting(overview, "correction").length > 0)
    alerts.push({ text: "A page of yours was withdrawn or corrected", look: "warning" });
  const urgent = !stat && overview && hasUrgent(overview) ? ", including urgent" : "";
  if (unread > 0) alerts.push({ text: count(unread, "unread message") + urgent, look: "calm" });
  return alerts;
}

/** An obstacle does not pass by itself, so it is shown at once. Any other outage is shown when it has lasted `long`. */
export const showsOutage = ({ online, obstacle }: State, long: boolean): boolean => !online && (long || obstacle !== undefined);

/** Whether the device is known not to ring while the app is closed. */
export const cannotWake = ({ state }: Push): boolean => state !== undefined && state !== "on";

/** Without push, a page that still runs in the background can notify, if it has the permission. */
export const canEnable = ({ state = "on", permission }: Push): boolean =>
  ["off", "failed", "gone"].includes(state) || (state === "unconfigured" && permission === "default");
