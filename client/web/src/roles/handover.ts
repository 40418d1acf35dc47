// Who gets each role and page at the end of a shift.
import { formatAddress, isRole, isTeam, parseAddress, userChat } from "../address";
import { isBareForward } from "../conversation/message";
import { type Directory, isUnread, type Message, offers, type Page, type Peer, type Profile, type Role } from "../device/api";
import { reason } from "../errors";
import { isPreviewWhole, job, namesakesAmong, peerOf } from "../text";

const DAY_MS = 86_400_000;

/** `why` says what makes a colleague the likely one. */
export type Colleague = Peer & { why?: string };
export type Target = Colleague | "keep" | "finish";

export interface Choices {
  /** Absent while nobody is chosen. */
  successor?: Target;
  /** How long the user is away. The rota's next holder is at home during a break, and so is no default then. */
  absence: "over" | "break" | "none";
  /** The exceptions, by a role's chat or a page's key. */
  single: Partial<Record<string, Target>>;
}

export interface PageMove {
  page: Page;
  /** `follow`: it goes with its role. `rest`: it stays, and nobody waits for the user. `blocked`: only the user can deal with it. */
  how: "forward" | "follow" | "finish" | "keep" | "rest" | "blocked" | "passed";
  to?: Peer;
  /** It would follow its role, which would make a later forward or Done void. */
  early?: boolean;
}

export interface Plan {
  roles: { role: Role; to?: Peer }[];
  pages: PageMove[];
}

export const addressOf = ({ chat }: Peer): string => formatAddress(parseAddress(chat));

/** The pages that somebody has forwarded to the user, and that wait to be taken. */
export const forwardedIn = (pages: Page[]): Page[] => pages.filter((page) => page.work.forwarded_by && offers(page, "take"));

/** The cluster has the same rule, but the request names the end so that it is the one that was shown. */
export const usualEnd = ({ until = 0 }: Role, now: number): number => (until > now && until <= now + DAY_MS ? until : now + DAY_MS / 2);

/** A break must not take time from the rota's next holder. */
export const lentUntil = (role: Role, back: number): number => (role.next ? Math.min(back, role.until ?? back) : back);

/** The roles for which the user answers these pages, which the rota may already have passed on. */
export const rolesOf = (pages: Page[]): string[] =>
  pages.flatMap(({ addressed, as_cover, work }) =>
    addressed && isRole(addressed.chat) && !as_cover && work.side !== "asker" ? [addressed.chat] : [],
  );

export function likelySuccessor(user: string, roles: Role[], covers: Peer[]): Colleague | undefined {
  for (const { mine, next, holder } of roles) {
    if (mine && next && next.person !== user) return { ...peerOf(next), why: "Next on the rota" };
    if (!mine && holder) return { ...peerOf(holder), why: "Has your role now" };
  }
  return covers[0] && { ...covers[0], why: "Your usual cover" };
}

/** Those who may hold the user's roles come first, then those with the user's job. Within each, the order of `people` stays. */
export function colleaguesAmong(directory: Directory[], own: Profile & { user: string }, roles: Role[]): [Peer, string][] {
  const eligible = roles.flatMap(({ mine, candidates = [] }) => (mine ? candidates : [])).map(peerOf);
  const people = directory.flatMap((each) => each.people);
  const found = people
    .filter(({ user, reachable }) => reachable && user !== own.user)
    .map((person) => ({ ...person, chat: userChat(person.user) }));
  const rank = ({ chat, title, department }: Peer): number =>
    4 * Number(eligible.some((peer) => peer.chat === chat)) + 2 * Number(title === own.title) + Number(department === own.department);
  const unique = [...new Map<string, Peer>([...eligible, ...found].map((peer) => [peer.chat, peer])).values()];
  const hasNamesake = namesakesAmong(unique);
  const about = (peer: Peer): string =>
    [job(peer), hasNamesake(peer) && addressOf(peer), peer.signed_out ? "signed out" : peer.off_duty && "off duty"]
      .filter(Boolean)
      .join(", ");
  return unique.sort((one, other) => rank(other) - rank(one)).map((peer) => [peer, about(peer)]);
}

/** The asker's last word, which the sheet shows whole, may be a typed thanks. Only the user can tell. */
export function mayFinish(page: Page): boolean {
  const { last_reply: reply, unread = 0, work } = page;
  const showsAll = !!reply && !reply.mine && !isBareForward(reply) && isPreviewWhole(reply) && unread === Number(isUnread(reply));
  return work.side === "answerer" && offers(page, "finish") && showsAll;
}

export const mayHold = (role: Role, peer: Peer): boolean => role.candidates?.some(({ person }) => person === addressOf(peer)) === true;

function roleMove(role: Role, { successor, absence, single }: Choices): Plan["roles"][number] {
  const next = absence === "break" ? undefined : role.next && peerOf(role.next);
  const isNamed = typeof successor === "string" || !successor?.why;
  const wanted = single[role.chat] ? [single[role.chat]] : isNamed ? [successor, next] : [next, successor];
  if (wanted[0] === "keep") return { role };
  return { role, to: wanted.find((peer): peer is Peer => typeof peer === "object" && mayHold(role, peer)) };
}

function pageMove(page: Page, roles: Plan["roles"], { successor, absence, single }: Choices): PageMove {
  const { work } = page;
  const [address = ""] = rolesOf([page]);
  const holder = roles.find(({ role }) => role.chat === address)?.to;
  const chosen = single[page.key];
  const follows = holder && (work.hand_over === "follow" || work.hand_over === "answer");
  if (work.passing_on) return { page, how: "passed" };
  if (chosen === "finish" && mayFinish(page)) return { page, how: "finish", early: true };
  if (follows && typeof chosen !== "object") return { page, how: "follow", to: holder };
  if (!offers(page, "forward") || work.hand_over === "answer" || work.hand_over === "confirm") return { page, how: "blocked" };
  const early = holder && work.untaken && !work.answered;
  if (typeof chosen === "object") return { page, how: "forward", to: chosen, early };
  if (work.settled ?? (offers(page, "hide") && offers(page, "cant"))) return { page, how: "rest" };
  const keeps = chosen === "keep" || single[address] === "keep" || (absence === "none" && !address);
  const to = holder ?? successor;
  // A team has no part on a page, and nobody can be on both of its sides.
  if (keeps || typeof to !== "object" || isTeam(to.chat) || to.chat === page.chat) return { page, how: "keep" };
  return { page, how: "forward", to, early };
}

export function planOf(held: Role[], pages: Page[], choices: Choices): Plan {
  const roles = held.map((role) => roleMove(role, choices));
  return { roles, pages: pages.map((page) => pageMove(page, roles, choices)) };
}

/** Why a Done on a page, or the message that forwards one to `reader`, has failed; or "". The page's other people get that message too. */
export function failureOf(sent: Message, reader?: Peer): string {
  if (!reader) return sent.work?.too_late ? "The page has changed." : "";
  const { state, error = "" } = sent.people?.find(({ person }) => person === addressOf(reader)) ?? sent;
  return state === "refused" || state === "expired" ? reason(error, "It has changed, or that colleague cannot have it") : "";
}
