// What one message shows and offers in its conversation: its warnings, the answer to a STAT, recall and calls.
import { parseAddress } from "../address";
import { calleeOf, noNumberFor } from "../call/callee";
import { hasDeclined, type Message, type Peer, type Person } from "../device/api";
import { moment, type Phrase, visible } from "../text";
import { noticeReader, REPORTED, type Status, statusOf, warningsOf } from "./status";

export interface Circumstances {
  /** `isPressing` has held for some time. */
  stuck: boolean;
  /** It was exchanged with an earlier holder of the username. */
  inherited: boolean;
  /** The message above has the same sender. */
  follows: boolean;
}

export interface Appearance {
  /** Only for the user's own message. */
  status?: Status;
  /** A tap on the status lists the recipients. */
  listsRecipients: boolean;
  showsSender: boolean;
  warnings: string[];
  warningTone: Status["tone"];
  offersRecall: boolean;
  offersPlain: boolean;
  /** Who acknowledged without the text. They are to be called instead of the recipient. */
  reader?: Person;
}

/** An urgent or STAT message that has not left the device. If that lasts, its writer should use another way. */
export const isPressing = ({ state, lane, direct }: Message): boolean => state === "waiting" && lane !== "routine" && !direct;

/** Who wrote the message that a notice from the service is about. */
export const noticeSender = ({ cover, service }: Message): Peer | undefined => cover?.sender ?? service?.sender;

function listsRecipients({ recalled, people, planned, told }: Message): boolean {
  if (recalled) return (recalled.people?.length ?? 0) > 1;
  return (people ?? planned ?? told) !== undefined;
}

export function appearanceOf(message: Message, { stuck, inherited, follows }: Circumstances): Appearance {
  const { mine, recalled, overdue } = message;
  const status = mine ? statusOf(message) : undefined;
  const reader = noticeReader(message);
  const warnings = warningsOf(message);
  if ((overdue ?? message.delayed) && !reader && !calleeOf(message)) warnings.push(noNumberFor(message));
  if (stuck) warnings.push("Not sent yet. If it is urgent, call.");
  if (inherited) warnings.push(`${mine ? "To" : "From"} somebody else, who had this username before.`);
  return {
    status,
    listsRecipients: listsRecipients(message),
    showsSender: parseAddress(message.chat).kind !== "user" && !mine && (!follows || message.as_role !== undefined),
    warnings,
    warningTone: overdue ? "failed" : (status?.tone ?? ""),
    offersRecall: mine && !recalled,
    offersPlain: message.error === "not-encrypted" && !recalled,
    reader,
  };
}

/** Who acknowledged a STAT. Neither delivery to a system nor an answer that the cluster refused is shown as that. */
export function acknowledgementOf({ acknowledged }: Message): Phrase | "queued" | undefined {
  if (!acknowledged || acknowledged.by === "delivery" || acknowledged.unsent === "refused") return undefined;
  const { name, person, by, time, unsent, verified } = acknowledged;
  if (unsent) return "queued";
  const lead = verified ? "Acknowledged by " : `${REPORTED} acknowledged by `;
  return [lead, visible(name || person), `${by === "cover" ? " (cover)" : ""}, ${moment(time)}`];
}

/** That the sender has closed a STAT. */
export function closureOf({ closed, mine, recalled, withdrawn }: Message): string | undefined {
  if (closed?.by !== "sender" || recalled || withdrawn) return undefined;
  return mine ? `You closed it, ${moment(closed.time)}` : `Closed by its sender, ${moment(closed.time)}. It needs no answer.`;
}

/** The user's own decline, unless it could not be passed on. */
export function declineOf(message: Message): Pick<Status, "text" | "icon"> | undefined {
  const own = message.declined_here;
  if (!own || !hasDeclined(message)) return undefined;
  if (own.unsent) return { text: "Decline queued", icon: "waiting" };
  return { text: `You declined, ${moment(own.time)}`, icon: "close" };
}

export const offersDecline = (message: Message): boolean => message.declinable === true && !hasDeclined(message);

/** A message that is still queued is recalled on the device, which needs no connection. `online` is undefined until known. */
export const recallMustWait = ({ state }: Message, online?: boolean): boolean => online === false && state !== "waiting";
