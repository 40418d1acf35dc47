// The order of a conversation's messages, and the dividers between them.
import type { Message } from "../device/api";
import { day } from "../text";

export interface Entry {
  message: Message;
  /** The divider above the first message of a day. */
  day?: string;
  /** The divider "New" stands above it. */
  firstNew: boolean;
  /** The message above is from the same sender and day, and has the same heading. */
  follows: boolean;
}

/** The same on every device, so usernames are not compared by the locale's rules. */
export const inOrder = (messages: Message[]): Message[] =>
  [...messages].sort(
    (one, other) => one.order - other.order || Number(one.from > other.from) - Number(one.from < other.from) || one.key - other.key,
  );

/** `firstUnread` is the key of the first message that was unread when the conversation opened. */
export function entriesOf(messages: Message[], firstUnread: number): Entry[] {
  return messages.map((message, index, all) => {
    const previous = all[index - 1];
    const written = day(message.written);
    const sameDay = previous !== undefined && day(previous.written) === written;
    return {
      message,
      day: sameDay || (!previous && message.page_key && written === "Today") ? undefined : written,
      firstNew: previous !== undefined && message.key === firstUnread,
      follows:
        sameDay &&
        message.key !== firstUnread &&
        !previous.work &&
        previous.from === message.from &&
        previous.heading?.key === message.heading?.key,
    };
  });
}
