// A draft, and who gets one that is written in a conversation. A draft belongs to the screen on which it was typed.
import { formatAddress, isRole, parseAddress } from "../address";
import type { Lane, Page, Pager, Peer, Requests } from "../device/api";
import { explain, slugOf } from "../errors";
import { peerName, type Phrase } from "../text";

export const QUICK_REPLIES = ["On my way", "Will call", "Received", "Busy"];

const UNCERTAIN = "Wardpost had to restart. Send this again only if it is not shown above.";

export interface Draft {
  text: string;
  lane: Lane;
  /** The key of the message that it quotes. */
  quote?: number;
  /** JPEGs in base64. Each becomes a message, and the first has the text. */
  pictures: string[];
  /** The files that are being prepared. Until they are ready, their caption must not leave. */
  scaling?: File[];
  problem: string;
}

export type Destination = Pick<Requests["send"][0], "to" | "team" | "also" | "page" | "quiet" | "manner">;

export const EMPTY: Draft = { text: "", lane: "routine", quote: undefined, pictures: [], scaling: undefined, problem: "" };

export const isEmpty = ({ text, pictures, scaling }: Draft): boolean => !text.trim() && pictures.length === 0 && !scaling;

/** A quick reply may have been chosen by a slip, and costs one tap to choose again. */
export const isWorthKeeping = ({ text, pictures }: Draft): boolean =>
  pictures.length > 0 || (text.trim() !== "" && !QUICK_REPLIES.includes(text));

/** Only a draft of release 0.4.0 or earlier has `teamOnly`. Its quotation is dropped, because the app may have chosen it. */
export function restored(stored: Partial<Draft> = {}, photo?: string): Draft {
  const { text = "", lane = "routine", quote } = stored;
  return { ...EMPTY, text, lane, pictures: photo?.split(",") ?? [], quote: "teamOnly" in stored ? undefined : quote };
}

/** The change that puts a message back into the field after it was not stored. `since` is what has been written meanwhile. */
export function afterFailure(unsent: Draft, since: Draft, error: unknown): Partial<Draft> {
  return {
    text: [unsent.text, since.text].filter(Boolean).join("\n"),
    lane: unsent.lane,
    quote: unsent.quote,
    pictures: [...unsent.pictures, ...since.pictures],
    scaling: since.scaling,
    problem: slugOf(error) === "closed" ? UNCERTAIN : `Not sent. ${explain(error)}`,
  };
}

const peopleAmong = (pagers: Pager[] = []): Pager[] => pagers.filter(({ automated }) => !automated);

/** `quoted` are those outside a team whose message the draft quotes. */
export function destinationOf(chat: string, quoted?: Pager[]): Destination {
  const address = parseAddress(chat);
  if (address.kind !== "team") return { to: formatAddress(address) };
  return { team: address.name, also: peopleAmong(quoted).map((pager) => parseAddress(pager.chat).name) };
}

/** Below feature level 6, a text's priority depends on its writer, and a manner would take a follow-up's deadline away. */
export function replyDestination({ key, work }: Page, quiet: boolean): Destination {
  return work.side ? { page: key, manner: quiet ? "quiet" : "auto" } : { page: key, quiet };
}

/** The line above a conversation's text field, unless the header says it all. */
export function audienceOf(peer: Peer & { pagers?: Pager[] }, lane: Lane, quoted?: Pager[]): Phrase | undefined {
  const [included, waiting] = [quoted, peer.pagers].map((pagers) => peopleAmong(pagers).map(peerName).join(", "));
  if (included) return ["Also to ", included, `, outside this team${lane === "stat" ? ", but only as urgent" : ""}`];
  if (lane !== "routine" || isRole(peer.chat)) return [`New ${lane === "stat" ? "STAT" : "page"} to `, peerName(peer), ""];
  return waiting ? ["Team only. To answer ", waiting, ", tap their message, then Reply."] : undefined;
}
