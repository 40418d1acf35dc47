// Who gets a draft: the people of the thread that it continues, or the conversation's address (docs/developer/threads.md).
// The line above the text field and the request are made from one `Audience`, so a message goes to exactly those who are named.
import { isRole, isTeam } from "../address";
import type { Lane, Message, Person, Role, Thread } from "../device/api";
import { peerName, type Phrase, preview } from "../text";
import { allNames, memberName } from "./status";

/** What the user has chosen for a draft. */
export interface Choices {
  lane: Lane;
  /** The key of the message that it quotes. */
  quote?: number;
  /** It leaves the thread, and starts a new one. */
  fresh?: boolean;
  /** A role's holder, who is to be given the page with this key. */
  added?: Person & { page: number };
}

export interface Surroundings {
  chat: string;
  /** The conversation's name. */
  name: string;
  /** The thread of the message that the draft answers. */
  thread?: Thread;
  /** The role that `roleChatOf` names, if its holder is known. */
  role?: Role;
}

export interface Audience {
  /** The thread that the draft continues. */
  thread?: Thread;
  /** They get it instead of the conversation's address. */
  people?: Person[];
  /** Absent where the header says it all. */
  line?: Phrase;
  /** The label of the button that leaves the thread, or returns to it. */
  leave?: string;
  /** The present holder of the page's role, if the thread does not include them. */
  holder?: { person: Person & { page: number }; added: boolean; phrase: Phrase };
}

const isPage = ({ lane, addressed, passed_by, chat }: Message): boolean => lane === "stat" || !!addressed || !!passed_by || isRole(chat);

/** The role of the conversation or of its page, or "". */
export const roleChatOf = (chat: string, thread?: Thread): string => [chat, thread?.page.addressed?.chat ?? ""].find(isRole) ?? "";

/** The page's first words. No word is cut, because that could turn "100 mg" into "10…". */
function topicOf(page: Message): string {
  if (page.withdrawn) return "an outdated page";
  const text = preview(page).replace(/\s+/g, " ");
  const start = text.length > 28 ? `${text.slice(0, 29).replace(/\s*\S*$/, "")} …` : text;
  return `“\u2068${start}\u2069”`;
}

function addressName({ chat, name, role }: Surroundings): string {
  if (!isRole(chat)) return name;
  if (!role) return `whoever holds ${name}`;
  return `${name} (${role.holder ? memberName(role.holder) : "nobody holds it"})`;
}

function holderOf({ page, people, to_people }: Thread, { added }: Choices, { chat, role }: Surroundings): Audience["holder"] {
  const chosen = added?.page === page.key ? added : undefined;
  const person = chosen ?? (role?.mine ? undefined : role?.holder);
  if (!person || people.length === 0 || people.some((other) => other.person === person.person)) return undefined;
  if (page.recalled ?? page.withdrawn) return undefined;
  const lack = isRole(chat) && !to_people ? "has not seen this page" : "does not get this";
  const words = chosen || !role ? " is also given the page and its replies." : ` holds ${peerName(role)} now, and ${lack}.`;
  return { person: { ...person, page: page.key }, added: chosen !== undefined, phrase: ["", memberName(person), words] };
}

export function audienceOf(choices: Choices, surroundings: Surroundings): Audience {
  const { chat, thread } = surroundings;
  const address = addressName(surroundings);
  if (!thread || !(thread.to_people || (isPage(thread.page) && !isTeam(chat))))
    return { line: isRole(chat) ? ["To ", address, ""] : undefined };

  const { page, to_people } = thread;
  const roleChat = roleChatOf(chat, thread);
  const isPlain = !to_people && !roleChat;
  const noun = isRole(chat) ? "page" : "topic";
  // Only an address has covers, so a STAT is always a page of its own.
  if (choices.lane === "stat") return { line: isPlain ? undefined : ["New STAT to ", address, ""] };
  if (choices.fresh) return { line: [`New ${noun}, to `, address, ""], leave: `New ${noun}` };
  if (isPlain) return { thread };

  const holder = holderOf(thread, choices, surroundings);
  const people = holder?.added ? [...thread.people, holder.person] : to_people ? thread.people : undefined;
  const capacity = roleChat && page.addressed && !page.passed_by ? `, for ${peerName(page.addressed)}` : "";
  const line: Phrase = ["To ", people ? allNames(people) : address, `${capacity}, about ${topicOf(page)}`];
  return { thread, people, line, leave: `New ${noun}`, holder };
}

/** Only the STAT itself waits in the cluster for its covers. A follow-up reaches them from this device. */
export function coverHint({ thread }: Audience, lane: Lane): Phrase | undefined {
  if (
    lane === "stat" ||
    !thread?.page.closable ||
    !thread.page.planned?.some(({ person }) => !thread.people.some((other) => other.person === person))
  )
    return undefined;
  return ["A cover gets this only while Wardpost is open. Send a correction as a STAT.", "", ""];
}

/** A role's holder is rung even off duty. */
export function offDutyHint({ people = [] }: Audience, lane: Lane, offDuty: string[], role?: Role): Phrase | undefined {
  const quiet = people.filter(({ person }) => offDuty.includes(person) && person !== role?.holder?.person);
  if (lane !== "routine" || quiet.length === 0) return undefined;
  return ["", allNames(quiet), ` ${quiet.length > 1 ? "are" : "is"} off duty, so this does not ring unless it is urgent.`];
}
