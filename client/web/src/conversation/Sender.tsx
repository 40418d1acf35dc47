// Tells apart people of one name who write in a group or team.
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { isGroup, parseAddress, userChat } from "../address";
import type { Message } from "../device/api";
import { ask, useLoaded, usePerson } from "../session";
import { namesakesAmong, senderOf } from "../text";
import { Identity } from "../ui/Identity";

/** Returns a test for whether a message's sender has the name of another sender, or of another member of the group. */
export function useNamesakes(chat: string, messages: Message[] = []): (message: Message) => boolean {
  const { value: members = [] } = useLoaded(
    async () => (isGroup(chat) ? (await ask("group", { group: parseAddress(chat).name })).group.people : []),
    [chat],
    ({ event }) => event === "group" || event === "names",
  );
  const senders = new Map(messages.map((message) => [message.from, message]));
  const hasNamesake = namesakesAmong([
    ...members.map(({ user, name }) => ({ chat: userChat(user), name })),
    ...[...senders.values()].map(senderOf),
  ]);
  const namesakes = [...senders.values()].filter((message) => hasNamesake(senderOf(message)));
  return ({ from }) => namesakes.some((message) => message.from === from);
}

export function SenderIdentity({ user }: { user: string }): VNode {
  return <Identity peer={usePerson(useMemo(() => ({ person: user }), [user]))} />;
}
