// What a person without a shell does about an alarm or a warning. The administrator's part is in advice.json.
import type { VNode } from "preact";

import { count } from "../text";
import type advice from "./advice.json";

/** What to do, and the pages on which to do it. */
type Step = [text: string, ...pages: ("People" | "Teams" | "Roles" | "Messages")[]];

export type Severity = "notice" | "warning" | "critical";

/** The cluster's decision about an alarm or a warning. */
export interface Urgency {
  severity: Severity;
  rises_in_s?: number;
}

const DOWNTIME = "While messages are not accepted, tell the wards to use the downtime procedure and to telephone anything urgent.";
const AT_RISK = "This alone does not stop paging, but another failure could.";
const FULL = "If pages are refused, tell the wards to telephone instead.";
const UPKEEP = "Paging is not affected.";
const LOST = "The administrator can find the sender, who must telephone instead.";
const REFUSED =
  "Show “All traced messages” to see whether the last resort has the page. If nobody has it, its sender must telephone instead.";
const CHASE = "Until it is fixed, watch the unanswered STATs and telephone their recipients.";

// What the help desk settles without the administrator.
const OWN_STEPS = {
  "devices-held": [
    "Telephone these people until their devices work. Show “Held devices”, lock any that were lost, and have an administrator release the rest.",
    "People",
  ],
  "shares-lost": ["Show “Key share lost”, and ask these people to open the app. Print cards for those whose app does not open.", "People"],
  "stat-overdue": ["Telephone the recipient now. If nobody can acknowledge the STAT, close it with a reason.", "Messages"],
  "last-resort-unreached": ["If the STAT is still unanswered, telephone the ward now.", "Messages"],
  "role-vacant": ["Ask the department who is on call, and add an override to the role.", "Roles"],
  "role-gap": ["Ask the department to extend its rota, or fill the gap with an override.", "Roles"],
  "role-unreachable": ["Unlock or replace the holder’s device, or name somebody else with an override.", "Roles", "People"],
  "page-fallback": ["The fallback has these pages. Ask it for the address in their last line, and add or correct the alias.", "Messages"],
  "messages-uncollected": ["Ask people whose phones have long been off to open the app, and remove devices that nobody uses.", "People"],
  "team-unstaffed": ["Ask the ward who should get the team’s messages, and add them as members.", "Teams"],
} satisfies Record<string, Step>;

// What the help desk does besides telling the administrator. The type requires a step for every other alarm.
const ALARMS: Record<Exclude<keyof typeof advice, keyof typeof OWN_STEPS>, Step> = {
  "node-down": ["Paging continues unless another alarm says that messages are not accepted."],
  "gateway-down": ["If no gateway below is connected, nobody can page: tell the wards to use the downtime procedure."],
  "bridge-down": ["Departments whose systems cannot use another bridge, such as the laboratory, must telephone urgent results and alarms."],
  "pages-refused": ["Tell the wards and the laboratory to telephone instead of sending these pages."],
  "no-leader": [DOWNTIME],
  forming: [DOWNTIME],
  "data-lost": [`${DOWNTIME} Add no people.`],
  "under-replicated": [AT_RISK],
  "node-emptied": ["Switch no router off."],
  forgotten: ["The router is repairing itself; switch no router off."],
  "replicas-behind": [AT_RISK],
  "disk-full": [FULL],
  "memory-full": [FULL],
  "clock-off": ["The wards need to do nothing."],
  "time-off": ["Check that each role has the right holder, and add an override where it does not.", "Roles"],
  "devices-behind": ["Find the people with many queued messages, and telephone them about anything urgent.", "People"],
  "ring-unavailable": [`If a number is wrong, correct it under “Ring numbers”. ${CHASE}`, "Messages"],
  "sender-silent": ["Tell the department that runs this system, and its wards, to telephone urgent results and alarms."],
  "publish-refused": ["Tell the department that runs this system that these messages reached nobody."],
  "certificate-expired": ["Devices and hospital systems may be unable to connect: tell the wards to telephone anything urgent."],
  "certificate-refused": ["Devices may be unable to connect: if so, tell the wards to telephone anything urgent."],
  "certificate-expiring": ["Paging works until then."],
  "ca-expiring": [""],
  "backup-overdue": [UPKEEP],
  "journal-silent": ["Until it is fixed, write down which devices you lock or wipe."],
  "archive-silent": [UPKEEP],
  "upgrade-overdue": [UPKEEP],
  "clients-outdated": ["Ask whoever reports “Not connected” to restart the app. Their device is marked “needs an update”.", "People"],
  "routers-unsaved": [UPKEEP],
  "disk-stalled": [FULL],
  "leases-missing": [CHASE, "Messages"],
  "push-failing": [CHASE, "Messages"],
  "traces-full": ["Close the overdue STATs that have been dealt with.", "Messages"],
  "directory-sync": ["Until it is fixed, lock the devices of anybody who leaves.", "People"],
  "schedule-sync": ["Compare the roles with the departments’ rotas, and add overrides where they differ.", "Roles"],
};

const STEPS: Record<string, Step> = {
  ...ALARMS,
  "no-deadline": [CHASE, "Messages"],
  "no-last-resort": [CHASE, "Messages"],
  "last-resort-lost": [CHASE, "Messages"],
  "stat-untracked": [CHASE, "Messages"],
  "page-returned": [LOST],
  "page-unrouted": [REFUSED, "Messages"],
  "bridge-refused-page": [REFUSED, "Messages"],
  "single-copy": ["Switch no router off."],
  "no-gateway": [DOWNTIME],
};

/** When to tell the administrator. It follows only from the cluster's decision, as the alerts do. */
function summons({ severity, rises_in_s }: Urgency): string {
  if (severity === "critical") return "Call the Wardpost administrator now.";
  const action = severity === "warning" ? "Call" : "Tell";
  if (rises_in_s) return `${action} the Wardpost administrator if this lasts ${count(Math.ceil(rises_in_s / 60), "more minute")}.`;
  return severity === "warning" ? "Tell the Wardpost administrator today." : "Mention this to the Wardpost administrator.";
}

/** The step for an alarm or a warning of `cluster status`. */
export function stepOf(kind: string, urgency: Urgency): Step {
  const own = (OWN_STEPS as Record<string, Step>)[kind];
  if (own) return own;
  const [text, ...pages] = STEPS[kind] ?? [""];
  return [`${summons(urgency)} ${text}`, ...pages];
}

// A verb's warnings are sentences without a kind. The first match counts.
const BY_TEXT: [RegExp, Step][] = [
  [/^role \S+ .*\bholder\b/, ["Name somebody else with an override.", "Roles"]],
  [/^user \S+ .*\bcover\b/, ["Give that person another cover.", "People"]],
  [/^team \S+ .*\bcover\b/, ["Give that team another cover.", "Teams"]],
  [/^the last resort \S+ has no number/, ["Open it, and add one under “Ring numbers”.", "People", "Teams", "Roles"]],
  [/^"\S+" has no usable device/, ["Enrol or unlock a device for them, or choose somebody else.", "People"]],
  [/can be woken/, ["Telephone them, and ask them to open the app."]],
];

export const stepOfText = (warning: string): Step =>
  BY_TEXT.find(([pattern]) => pattern.test(warning))?.[1] ?? ["Pass this on to the Wardpost administrator."];

export function Guidance({ step: [text, ...pages] }: { step: Step }): VNode {
  return (
    <p class="guidance">
      {text}{" "}
      {pages.map((page) => (
        <a href={`#${page.toLowerCase()}`}>Open {page}</a>
      ))}
    </p>
  );
}
