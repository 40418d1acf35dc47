// What may be shown while a new device loads its history.
//
// A page looks open until the device has applied the notices that finished it. So nothing from before `replay_until` is listed.
// Messages that arrive live are not held back, and a slow replay drops that limit, so that no open page stays hidden.
import type { Message, Overview, State } from "./api";

/** `state` must have been read before `overview`, or the replay could have ended between the two. */
export function withoutReplay(overview: Overview, { replaying, replay_until = 0 }: State): Overview {
  if (!replaying) return overview;
  const isLive = ({ time }: Message): boolean => time >= replay_until;
  return {
    replaying,
    pages: overview.pages.filter(isLive),
    chats: overview.chats.filter(({ last }) => isLive(last)),
    empty_pinned: [],
    delayed: overview.delayed?.filter(isLive),
  };
}

/** The device's own count includes replayed messages whose read marks have not come yet. */
export function withLiveUnread(state: State, overview?: Overview): State {
  if (!state.replaying) return state;
  const rows = [...(overview?.pages ?? []), ...(overview?.chats ?? [])];
  return { ...state, unread: rows.reduce((sum, { unread = 0 }) => sum + unread, 0) };
}
