// The words for a message's progress and for what is unusual about it. docs/clinician/status.md explains each.
import { isRole, isTeam, userChat } from "../address";
import type { Member, Message, Outcome, Peer, Person, Progress, Recall } from "../device/api";
import { reason } from "../errors";
import { distinctNames, moment, peerName, senderName, visible } from "../text";
import type { IconName } from "../ui/Icon";

export interface Status {
  text: string;
  icon: IconName;
  tone: "" | "read" | "failed";
}

const PROGRESS: Record<Progress, Status> = {
  waiting: { text: "Queued", icon: "waiting", tone: "" },
  sent: { text: "Sent", icon: "sent", tone: "" },
  delivered: { text: "Delivered", icon: "delivered", tone: "" },
  read: { text: "Read", icon: "delivered", tone: "read" },
  expired: { text: "Expired", icon: "warning", tone: "failed" },
  refused: { text: "Not delivered", icon: "warning", tone: "failed" },
};

export const OUTCOMES: Record<Outcome | "cancelled", Status> = {
  read: { text: "Already read", icon: "warning", tone: "failed" },
  unconfirmed: { text: "Not confirmed", icon: "waiting", tone: "failed" },
  removed: { text: "Removed unread", icon: "sent", tone: "" },
  undelivered: { text: "Never delivered", icon: "sent", tone: "" },
  cancelled: { text: "Never sent", icon: "sent", tone: "" },
};

const NOTIFIED: Status = { text: "Phone notified", icon: "sent", tone: "" };

export const progressOf = ({ state, notified }: Member | Message): Status =>
  state === "sent" && notified ? NOTIFIED : PROGRESS[state as Progress];

export function coversTold({ overdue, rings }: Message): string {
  if (overdue?.restored) return "The service was restored, and may no longer escalate it.";
  if (rings && !overdue?.told.length) return "No cover was told in the app.";
  return overdue?.told.length ? `Cover told: ${overdue.told.map(peerName).join(", ")}.` : "No cover was told.";
}

export const memberName = (member: Person): string => visible(member.name || member.person);

/** Like `memberName`, for a list in which two of `people` may have one name. */
export function memberNames(people: Person[]): (member: Person) => string {
  const peerOf = ({ person, name }: Person): Peer => ({ chat: userChat(person), name });
  const nameOf = distinctNames(people.map(peerOf));
  return (member) => nameOf(peerOf(member));
}

export const allNames = (people: Person[]): string => people.map(memberNames(people)).join(", ");

export const names = (people: Person[]): string => people.slice(0, 3).map(memberName).join(", ") + (people.length > 3 ? " and others" : "");

/** What precedes an answer that its giver has not signed. */
export const REPORTED = "The server reports:";

export function declinedBy({ declined = [] }: Message): string {
  const signed = declined.filter(({ verified }) => verified);
  const reported = declined.filter(({ verified }) => !verified);
  return [signed.length > 0 && `Declined by ${names(signed)}.`, reported.length > 0 && `${REPORTED} declined by ${names(reported)}.`]
    .filter(Boolean)
    .join(" ");
}

/** Why the user's own answer to a STAT did not count, or "". */
export function failedAnswer({ acknowledged, declined_here, acknowledgeable }: Message): string {
  if (acknowledged?.unsent === "refused") return "Your acknowledgement could not be passed on. Reply or call.";
  const failed = acknowledgeable && ["unavailable", "refused"].includes(declined_here?.unsent ?? "");
  return failed ? "Your decline could not be passed on. Call the sender." : "";
}

/** How the user's closing of their own STAT stands, until the cluster has taken it; or "". */
export function closingNote({ closing }: Message): string {
  if (!closing) return "";
  if (closing.unsent === "queued") return "Closing queued. It escalates until the service has that.";
  const cause = closing.unsent === "unavailable" ? "the service is too old for that" : "the service refused";
  return `Not closed: ${cause}. It still escalates, so call the help desk.`;
}

/** What a `warning` says of a person's devices. */
export const devicesAre = (warning: string): string => (warning === "unreachable" ? "offline and cannot be woken" : "locked");

const failure = (text: string): Status => ({ text, icon: "warning", tone: "failed" });

function reachOf({ reach, people = [] }: Message): NonNullable<Message["reach"]> {
  const having = (...states: Progress[]): number => people.filter((member) => states.includes(member.state)).length;
  return (
    reach ?? {
      all: people.length,
      read: having("read"),
      delivered: having("read", "delivered"),
      failed: having("expired", "refused"),
    }
  );
}

/** The worst outcome among the recipients. */
function recallStatus({ outcome = "unconfirmed", counts, partial }: Recall): Status {
  const all = Object.values(counts ?? {}).reduce((sum, number) => sum + number, 0);
  const status = OUTCOMES[outcome];
  const some = outcome !== "cancelled" && counts && all > 1 && !partial;
  return some ? { ...status, text: `${status.text}: ${counts[outcome]} of ${all}` } : status;
}

function recallNotes({ outcome, counts, copies }: Recall): (string | false)[] {
  return [
    copies === true && "It was passed on or quoted, so copies may remain.",
    outcome === "read" && "It was read before you recalled it. If it matters, call.",
    (outcome === "unconfirmed" || Boolean(counts?.unconfirmed)) && "Until the recall is confirmed, the message may still be read.",
  ];
}

/** Who acknowledged a notice about the user's STAT, and has not read its text since. */
export function noticeReader({ mine, acknowledged, people = [], chat, state, recalled }: Message): Person | undefined {
  if (!mine || recalled || !acknowledged?.notice_only) return undefined;
  const { person } = acknowledged;
  const progress = chat === userChat(person) ? state : people.find((member) => member.person === person)?.state;
  return progress === "read" ? undefined : acknowledged;
}

/** A role's message needs only one person, so this names those with whom it has got furthest. */
function roleStatus({ people = [], lane, acknowledged }: Message): Status | undefined {
  const waiting = people.filter(({ state }) => state !== "refused" && state !== "expired");
  if (lane !== "routine" && !acknowledged && waiting.length > 0 && waiting.every(({ warning }) => warning))
    return failure(`Sent to ${names(waiting)}, not reachable`);
  for (const [state, words] of [
    ["read", "Read by"],
    ["delivered", "Delivered to"],
    ["sent", "Sent to"],
  ] as const) {
    const those = people.filter((member) => member.state === state);
    if (those.length > 0) return { ...PROGRESS[state], text: `${words} ${names(those)}` };
  }
  return undefined;
}

/** For an outgoing message. */
export function statusOf(message: Message): Status {
  if (message.recalled) return recallStatus(message.recalled);
  const own = progressOf(message);
  if (message.direct && message.state === "waiting") return { ...own, text: "On their phone" };
  if (message.direct && message.state === "sent") return { ...own, text: "Sent, on their phone" };
  const { all, read, delivered, failed } = reachOf(message);
  if (message.closed?.by === "sender") return { text: "Closed", icon: "sent", tone: "" };
  if (message.delayed && message.state === "sent") return failure("Not delivered yet");
  if (message.closed) return failure(message.withdrawn ? "Recalled" : "Closed");
  if (noticeReader(message)) return failure("Acknowledged without the text");
  if (all === 0 && !message.acknowledged) {
    if (message.declined?.length) return failure("Declined");
    if (message.warning && message.lane !== "routine") return failure("Sent, not reachable");
  }
  if (all === 0 || message.state === "waiting") return own;
  if (failed === all) return PROGRESS.refused;
  if (isRole(message.chat)) return roleStatus(message) ?? own;
  if (read > 0) return { ...PROGRESS[read === all ? "read" : "delivered"], text: `Read by ${read} of ${all}` };
  return delivered > 0 ? { ...PROGRESS.delivered, text: `Delivered to ${delivered} of ${all}` } : own;
}

/** Who has read a STAT and acknowledged it. */
export const takerOf = ({ acknowledged }: Message): Message["acknowledged"] =>
  acknowledged?.by === "delivery" || acknowledged?.notice_only ? undefined : acknowledged;

/** Those outside a team who have not read a STAT that somebody else has taken. Nothing escalates it for them. */
function unreadOutsiders(message: Message): Member[] {
  const taker = takerOf(message);
  if (!taker) return [];
  return (message.people ?? []).filter(({ person, outsider, state }) => outsider && state !== "read" && person !== taker.person);
}

/** For the conversation list, which has no room for the notes that a STAT is overdue or acknowledged. */
export function briefStatusOf(message: Message): Status {
  if (message.recalled) return statusOf(message);
  const taker = takerOf(message);
  const lacking = unreadOutsiders(message).filter(({ state }) => state !== "delivered");
  if (lacking.length > 0) return failure(`Not delivered to ${names(lacking)}`);
  if (taker && !taker.verified) return { ...PROGRESS.read, text: "Reported as acknowledged" };
  if (taker) return { ...PROGRESS.read, text: taker.by === "cover" ? "Cover acknowledged" : "Acknowledged" };
  return message.overdue ? failure("Not acknowledged") : statusOf(message);
}

/** Why the whole message was refused, or "". */
export function refusalOf(message: Message): string {
  const { all, failed } = reachOf(message);
  if (message.state !== "refused" || (all > 0 && failed > 0)) return "";
  // For a group, this slug has several causes, and the device has said which.
  return reason(message.group && message.error === "unknown-recipient" ? "" : (message.error ?? ""), message.reason || "It was refused");
}

/** Those to whom the user's page was forwarded, and who have not confirmed reading it. */
export const awaitedReaders = ({ forwards = [], done }: Message): Person[] => (done ? [] : forwards.filter(({ read }) => !read));

function outgoingNotes(message: Message): (string | false)[] {
  if (message.recalled) return recallNotes(message.recalled);
  const { all, failed } = reachOf(message);
  const warned = (warning: string): string | false => {
    const members = message.people?.filter((member) => member.warning === warning) ?? [];
    const own = message.warning === warning && !isTeam(message.chat) && !message.direct;
    const whose = own ? "All of this person's devices" : `All devices of ${names(members)}`;
    return (own || members.length > 0) && `${whose} are ${devicesAre(warning)}. If it is urgent, call.`;
  };
  const reader = noticeReader(message);
  const awaited = awaitedReaders(message);
  const outsiders = unreadOutsiders(message);
  const missed = message.people?.filter(({ state }) => state === "refused" || state === "expired") ?? [];
  return [
    reader !== undefined && `${memberName(reader)} saw only a notice, not your text. Call them.`,
    awaited.length > 0 && `Not yet read by ${names(awaited)}, to whom it was passed on. If it matters, call.`,
    outsiders.length > 0 && `Not read by ${names(outsiders)}. Outside the team it is only urgent, so call.`,
    declinedBy(message),
    message.overdue !== undefined && `Not acknowledged. ${coversTold(message)}`,
    closingNote(message),
    message.delayed !== undefined && message.state !== "refused" && "It has reached no device in time. Call instead.",
    refusalOf(message),
    message.state === "refused" && message.direct === true && "It reached their phone directly, but was not recorded.",
    message.state === "expired" && "It was not collected in time, and will not arrive.",
    failed > 0 && `It did not reach ${isRole(message.chat) ? names(missed) : `${failed} of ${all}`}.`,
    warned("locked"),
    warned("unreachable"),
  ];
}

/** A copy of a person's message that lacks their signature is `unauthenticated` instead. */
const isAutomated = ({ sealing, mine, passed_by, unauthenticated }: Message): boolean =>
  sealing === "gateway" && !mine && !(passed_by && unauthenticated);

function incomingNotes(message: Message): (string | false | undefined)[] {
  const { passed_by: passer } = message;
  return [
    passer && isAutomated(message) && `Only ${memberName(passer)} vouches for this automated message. Check it before you act on it.`,
    message.state === "unreadable" && "This message could not be decrypted. If it is not resent, ask the sender.",
    failedAnswer(message),
    message.notice !== undefined && "Lost message",
    message.unauthenticated && "Sender not verified. Call before you act on it.",
    message.replaced && "Replaces a forged message. Tell your administrator.",
    message.late &&
      !message.recalled &&
      !passer && // A copy is always old, and says when it was written (`passingOf`).
      `Late: written ${moment(message.written)}, received ${moment(message.received ?? 0)}. Check that it still applies.`,
    message.claimed !== undefined && `May be old: written ${moment(message.claimed)} by the sender's clock.`,
    message.missing && "An earlier message is missing. Ask the sender.",
    message.changed && "Safety number changed. This person may have a new device.",
  ];
}

const WITHDRAWALS = {
  recalled: "Recalled by its sender",
  cancelled: "Cancelled by its sender",
  replaced: "Replaced by a later message from its sender",
};

function closure({ closed, recalled, withdrawn, passed_by }: Message): string | undefined {
  if (recalled) return undefined;
  if (passed_by && withdrawn?.reason === "replaced")
    return `Replaced by its sender, ${moment(withdrawn.time)}. If the correction is not below, ask ${memberName(passed_by)} for it.`;
  if (withdrawn) return `${WITHDRAWALS[withdrawn.reason]}, ${moment(withdrawn.time)}.`;
  if (closed?.by === "sender") return undefined; // That is no warning: see `closureOf`.
  return closed && `Closed by an administrator without an acknowledgement, ${moment(closed.time)}.`;
}

const OVERTAKERS = { stat: "a STAT", urgent: "an urgent message", routine: "a message" };

function orderNote(message: Message): string | undefined {
  const { overtaken, recovered } = message;
  const place = message.overtaken_elsewhere ? `in your conversation with ${senderName(message)}` : "above";
  if (overtaken) return `Out of order: written before ${OVERTAKERS[overtaken]} ${place}. Check that it still applies.`;
  if (!recovered) return undefined;
  return "Resent after a device was lost: a later correction may be missing. Check that it still applies.";
}

/** What the reader must notice. */
export const warningsOf = (message: Message): string[] =>
  [orderNote(message), ...(message.mine ? outgoingNotes(message) : incomingNotes(message)), closure(message)].filter(
    (note): note is string => Boolean(note),
  );

/** The role or person for whom a message was written, or the role for which it replies. */
export function capacityOf({ addressed, as_role, as_cover }: Message): string {
  if (addressed) return `For ${peerName(addressed)}`;
  return as_role ? `As ${as_cover ? "cover for " : ""}${peerName(as_role)}` : "";
}

export function whyHere({ addressed, as_cover, unreached }: Message): string {
  if (unreached) return "It reached nobody, so it was passed on to you.";
  return addressed && as_cover ? "It was not acknowledged, and you are the cover." : "";
}

/** What the reader may want to know. */
export const labelsOf = (message: Message): string[] =>
  [
    isAutomated(message) && "Automated message",
    message.sealing === "plain" && !message.notice && !message.cover && !message.service && "Not encrypted",
    (message.cover ?? message.service) && "Notice from the Wardpost service",
    !message.mine && message.acknowledged?.notice_only && "Acknowledged without the text",
    message.mine && message.acknowledged?.by === "delivery" && "Their device cannot acknowledge",
    message.non_member && `Not in this ${message.group ? "group" : "team"}`,
  ].filter((label) => typeof label === "string");
