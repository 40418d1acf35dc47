// Who has a message, and who may still get it.
import { parseAddress, userChat } from "../address";
import type { Member, Message, Peer, Person, Progress } from "../device/api";
import { reason } from "../errors";
import { devicesAre } from "./status";

const ORDER: Progress[] = ["refused", "expired", "waiting", "sent", "delivered", "read"];

/** For the user's own message to `peer`. Those who have not seen it come first. */
export function recipientsOf({ chat, people = [], state, warning, notified, to }: Message, peer: Peer): Member[] {
  const { kind, name } = parseAddress(chat);
  if (kind === "user" && !to) return [{ person: name, name: peer.name, state: state as Progress, time: 0, warning, notified }];
  return [...people].sort((one, other) => ORDER.indexOf(one.state) - ORDER.indexOf(other.state));
}

export function notesOn({ error, warning, outsider }: Member): string[] {
  const notes = [];
  if (error) notes.push(reason(error, error.replaceAll("-", " ")));
  if (warning) notes.push(`All devices are ${devicesAre(warning)}.`);
  if (outsider) notes.push("Not in this team. They paged it, or were given its page.");
  return notes;
}

/** Those for whom a message was also encrypted, and whom it has not gone on to. */
export function standbyOf({ told = [], planned = [], people = [], acknowledged, closed, lane }: Message): {
  heading: string;
  people: Person[];
} {
  const isListed = ({ person }: Person): boolean =>
    people.some((member) => member.person === person) || told.some(({ chat }) => chat === userChat(person));
  const goesOn = lane === "stat" && !acknowledged && !closed;
  return {
    heading: goesOn ? "May get it if nobody acknowledges" : "Could read it only if it went on to them",
    people: planned.filter((person) => !isListed(person)),
  };
}
