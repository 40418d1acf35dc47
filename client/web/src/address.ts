// Addresses ("bob", "#icu", "%cardio") and chats ("@bob", "#icu", "%cardio"). The kinds are those of proto/address.h.
const SIGILS = { user: "@", team: "#", role: "%" } as const;

export type Kind = keyof typeof SIGILS;

/** The cluster's own notices arrive here. It takes no replies. */
export const SERVICE_CHAT = "@wardpost";

export interface Address {
  kind: Kind;
  name: string;
}

/** Takes either spelling: text without a sigil is a user. */
export function parseAddress(text: string): Address {
  const kind = (Object.keys(SIGILS) as Kind[]).find((each) => text.startsWith(SIGILS[each]));
  return kind ? { kind, name: text.slice(1) } : { kind: "user", name: text };
}

export const formatChat = ({ kind, name }: Address): string => SIGILS[kind] + name;
export const formatAddress = (address: Address): string => (address.kind === "user" ? address.name : formatChat(address));
export const userChat = (name: string): string => formatChat({ kind: "user", name });
export const teamChat = (name: string): string => formatChat({ kind: "team", name });
export const isRole = (chat: string): boolean => parseAddress(chat).kind === "role";
export const isTeam = (chat: string): boolean => parseAddress(chat).kind === "team";
/** A group is a team with an id of the form in proto/group_id.h. */
export const isGroup = (chat: string): boolean => /^#group-[2-9bcdfghjkmnp-tv-xz]{14}$/.test(chat);
