// What the device and the cluster know of the thread that a draft continues.
import { useRef } from "preact/hooks";

import { isGroup, isTeam } from "../address";
import { isUnread, type Message, type Role, type Thread } from "../device/api";
import { type Holding, useHolding } from "../roles/Holder";
import { useReach } from "../roles/reach";
import { ask, useLoaded } from "../session";
import { roleChatOf } from "./audience";
import type { Lookup } from "./compose";
import { isAnswerable } from "./message";

/** The key of the last message, if it has been unread since the conversation opened. The user answers it, however old it is. */
export function useQuestion(messages: Message[] = []): number | undefined {
  const unread = useRef(0);
  const last = messages.filter(isAnswerable).at(-1);
  if (last && isTeam(last.chat) && !last.to) return undefined; // It may be about any page, so the device says which to answer.
  if (last && isUnread(last)) unread.current = last.key;
  return last?.key === unread.current ? last.key : undefined;
}

async function threadOf(chat: string, key?: number): Promise<Thread | undefined> {
  if (key === 0 || isGroup(chat)) return undefined;
  // The message may have been deleted since the draft began. The composer then names the conversation's address.
  return (await ask("thread", key ? { key } : { chat }).catch(() => undefined))?.thread;
}

/** `key` is from `answeredKey`, and `own` is the conversation's role, if it is a role's. */
export function useThread(
  chat: string,
  key: number | undefined,
  newest: number,
  own?: Holding,
): { lookup?: Lookup; thread?: Thread; role?: Role; offDuty: string[] } {
  const { value } = useLoaded(
    async () => ({ key, newest, thread: await threadOf(chat, key) }),
    [key, newest],
    ({ event }) => event !== "state",
  );
  const thread = value?.thread;
  const roleChat = roleChatOf(chat, thread);
  const ofPage = useHolding(own ? "" : roleChat, newest);
  const role = own ?? ofPage;
  const people = thread?.to_people ? thread.people : [];
  const reachOf = useReach(people.map(({ person }) => person));
  return {
    lookup: value,
    thread,
    role: typeof role === "object" && role.chat === roleChat ? role : undefined,
    offDuty: people.filter((each) => (reachOf(each.person) ?? each).off_duty).map(({ person }) => person),
  };
}
