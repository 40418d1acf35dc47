// A draft, and who gets one that is written in a conversation. A draft belongs to the screen on which it was typed.
import { formatAddress, isGroup, isRole, parseAddress } from "../address";
import type { Lane, Peer, Requests } from "../device/api";
import { explain, slugOf } from "../errors";
import { peerName, type Phrase } from "../text";

/** These only fill the field, so that a slip sends nothing. */
/** Their writer still has something to do, and so is asked whether to take the page. */
export const PROMISES = ["On my way", "Will call"];
export const QUICK_REPLIES = [...PROMISES, "Received", "Busy"];
/** These answer a page and finish it, after the wait for Undo. */
export const FINISHING_REPLIES = ["Ordered", "OK"];

const UNCERTAIN = "Wardpost had to restart. Send this again only if it is not shown above.";

export interface Draft {
  text: string;
  lane: Lane;
  /** On a page, once the user has chosen. */
  urgent?: boolean;
  /** On a page: the key of the heading that the user saw when she began. */
  heading?: number;
  /** To a group, or a team that the user is not in: it is no page. Absent until the user chooses. */
  announces?: boolean;
  /** The key of the message that it quotes. */
  quote?: number;
  /** JPEGs in base64. Each becomes a message, and the first has the text. */
  pictures: string[];
  /** The files that are being prepared. Until they are ready, their caption must not leave. */
  scaling?: File[];
  problem: string;
}

export type Destination = Pick<
  Requests["send"][0],
  "to" | "team" | "as_page" | "announce" | "page" | "heading" | "utc_offset" | "quiet" | "manner"
>;

export const EMPTY: Draft = {
  text: "",
  lane: "routine",
  urgent: undefined,
  heading: undefined,
  announces: undefined,
  quote: undefined,
  pictures: [],
  scaling: undefined,
  problem: "",
};

export const isEmpty = ({ text, pictures, scaling }: Draft): boolean => !text.trim() && pictures.length === 0 && !scaling;

/** A quick reply may have been chosen by a slip, and costs one tap to choose again. */
export const isWorthKeeping = ({ text, pictures }: Draft): boolean =>
  pictures.length > 0 || (text.trim() !== "" && ![...QUICK_REPLIES, ...FINISHING_REPLIES].includes(text));

/** Only a draft of release 0.4.0 or earlier has `teamOnly`. Its quotation is dropped, because the app may have chosen it. */
export function restored(stored: Partial<Draft> = {}, photo?: string): Draft {
  const { text = "", lane = "routine", urgent, heading, announces, quote } = stored;
  return {
    ...EMPTY,
    text,
    lane,
    urgent,
    heading,
    announces,
    pictures: photo?.split(",") ?? [],
    quote: "teamOnly" in stored ? undefined : quote,
  };
}

/** The change that puts a message back into the field after it was not stored. `since` is what has been written meanwhile. */
export function afterFailure(unsent: Draft, since: Draft, error: unknown): Partial<Draft> {
  return {
    ...unsent,
    text: [unsent.text, since.text].filter(Boolean).join("\n"),
    pictures: [...unsent.pictures, ...since.pictures],
    scaling: since.scaling,
    problem: slugOf(error) === "closed" ? UNCERTAIN : `Not sent. ${explain(error)}`,
  };
}

/** Whether a message to a team asks with a page or only announces; undefined if there is no such choice. */
export function asksOf(chat: string, { lane, announces }: Pick<Draft, "lane" | "announces">, outsider: boolean): boolean | undefined {
  if (isGroup(chat) && lane !== "stat") return announces === undefined ? lane === "urgent" : !announces;
  return outsider && lane === "routine" ? !announces : undefined;
}

/** `asks` is the result of `asksOf`. */
export function destinationOf(chat: string, asks?: boolean, lane: Lane = "routine"): Destination {
  const address = parseAddress(chat);
  if (address.kind !== "team") return { to: formatAddress(address) };
  if (lane === "urgent" && asks === false) return { team: address.name, announce: true };
  return asks && lane === "routine" ? { team: address.name, as_page: true } : { team: address.name };
}

/** The line above a conversation's text field, unless the header says it all. */
export function audienceOf(peer: Peer, lane: Lane, asks?: boolean): Phrase | undefined {
  if (lane === "urgent" && asks === false) return ["Urgent announcement to ", peerName(peer), ""];
  if (lane === "routine" && !isRole(peer.chat) && !asks) return undefined;
  return [`New ${{ routine: "page", urgent: "urgent page", stat: "STAT" }[lane]} to `, peerName(peer), ""];
}
