// The order of a conversation's messages, the dividers between them, and what its end offers.
import type { Chat, Message } from "../device/api";
import { count, day } from "../text";

export interface Entry {
  message: Message;
  /** The divider above the first message of a day. */
  day?: string;
  /** The divider "New" stands above it. */
  firstNew: boolean;
  /** The message above is from the same sender and day. */
  follows: boolean;
}

/** A device that was offline learns of a change to a group after the messages that followed it, so the line moves up past them. */
function inOrderOfEvents(messages: Message[]): Message[] {
  const ordered: Message[] = [];
  for (const message of messages) {
    let place = ordered.length;
    const isLater = (other?: Message): boolean => !!other && !other.change && other.time > message.time;
    while (message.change && isLater(ordered[place - 1])) place--;
    ordered.splice(place, 0, message);
  }
  return ordered;
}

/** `firstUnread` is the key of the first message that was unread when the conversation opened. */
export function entriesOf(messages: Message[], firstUnread: number): Entry[] {
  return inOrderOfEvents(messages).map((message, index, all) => {
    const previous = all[index - 1];
    const written = day(message.written);
    const sameDay = previous !== undefined && day(previous.written) === written;
    return {
      message,
      day: sameDay ? undefined : written,
      firstNew: previous !== undefined && message.key === firstUnread,
      follows: sameDay && previous.from === message.from,
    };
  });
}

/** The unread message that must not be missed: the first STAT that still stands, or else a page that reached nobody. */
export function pressingOf(unread: Message[]): Message | undefined {
  const standing = unread.filter(({ withdrawn }) => !withdrawn);
  return standing.find(({ lane }) => lane === "stat") ?? standing.find(({ unreached }) => unreached);
}

/** Where a conversation opens. A page that was replaced must not be read before its correction. */
export const openingOf = (unread: Message[]): Message | undefined =>
  pressingOf(unread) ?? unread.find(({ withdrawn }) => !withdrawn) ?? unread[0];

/** For the button that scrolls to what the user has not seen. */
export function jumpLabel(unread: Message[]): string {
  if (pressingOf(unread)?.lane === "stat") return "Unread STAT";
  return unread.length > 0 ? count(unread.length, "unread message") : "Newest";
}

export interface Ending {
  /** The key of the conversation's last message, or 0. */
  newest: number;
  /** The loaded messages end before it. */
  behind: boolean;
  /** The last message is loaded, and another person wrote it. Lines about a group's members do not count. */
  answerable: boolean;
}

/** `loaded` are the messages around the key `at`, or else the newest ones. */
export function endingOf(chat: Chat | undefined, loaded: Message[], at?: number): Ending {
  const listed = chat?.last.key ?? 0;
  const last = loaded.at(-1);
  const written = loaded.filter(({ change }) => !change).at(-1);
  const behind = at !== undefined && last !== undefined && last.key < listed;
  return {
    newest: Math.max(listed, last?.key ?? 0),
    behind,
    answerable: !behind && written?.mine === false && written.sealing === "device",
  };
}
