// The part of a conversation that is loaded.
import { useEffect, useRef, useState } from "preact/hooks";

import type { Message, Quote } from "../device/api";
import { explain } from "../errors";
import { ask, useEvents } from "../session";

const PAGE = 50;
const REQUEST_MAX = 1000;
const LOADED_MAX = 3000;
const AFTER_FOUND = 30;

export interface History {
  /** In the order of arrival; undefined until the first page has loaded. */
  messages?: Message[];
  problem: string;
  /** It ends before the newest message. */
  behind?: boolean;
  /** Loads earlier messages. It is absent when there are none. */
  more?: () => void;
}

function merge(known: Message[], fresh: Message[]): Message[] {
  const byKey = new Map([...known, ...fresh].map((message) => [message.key, message]));
  return [...byKey.values()].sort((one, other) => one.key - other.key);
}

/** The device reports a change to a message, but not to its quotations. */
function isOutdated(quote: Quote, { key, from, recalled, withdrawn, replaced }: Message): boolean {
  return quote.key === undefined ? quote.from === from : quote.key === key && !!(recalled ?? withdrawn ?? replaced);
}

/**
 * Loads the newest messages, with the `unread` ones, or those around the key `at`. `newest` is the conversation's last
 * key: new messages are appended only to a history that reaches it, so that there is never a gap.
 */
export function useHistory(chat: string, unread: number, newest: number, at?: number): History {
  const [messages, setMessages] = useState<Message[]>();
  const [problem, setProblem] = useState("");
  const [complete, setComplete] = useState(false);
  const [end] = useState(at !== undefined && at + AFTER_FOUND <= newest ? at + AFTER_FOUND : undefined);
  // Loads run one after the other. A change that arrives during one may be newer than its page.
  const work = useRef({ queue: Promise.resolve(), loads: 0, changed: [] as Message[] }).current;

  function load(before: number | undefined, count: number, keep: boolean): void {
    work.loads++;
    work.queue = work.queue
      .then(async () => {
        work.changed = [];
        const page = (await ask("messages", { chat, before, count, replies: false })).messages;
        // A short page can also mean long texts, so only the device can say that nothing precedes it.
        const earlier = page[0] ? (await ask("messages", { chat, before: page[0].key, count: 1, replies: false })).messages : [];
        const changed = work.changed.splice(0).filter(({ key }) => key >= (page[0]?.key ?? 0) && key < (end ?? Infinity));
        setMessages((known = []) => merge(keep ? known : [], merge(page, changed)));
        setComplete(earlier.length === 0);
        setProblem("");
      })
      .catch((error: unknown) => setProblem(explain(error)))
      .finally(() => work.loads--);
  }

  const reload = (): void => load(end, Math.min(Math.max(PAGE + unread, messages?.length ?? 0), REQUEST_MAX), false);
  useEffect(reload, []);
  useEvents((event) => {
    if (event.event === "message") {
      const message = event.message as Message;
      const belongs = message.chat === chat && !message.page_key;
      if (work.loads > 0 && belongs) work.changed.push(message);
      // A conversation that stays open drops its oldest messages.
      if (message.chat === chat && work.loads === 0 && (messages?.length ?? 0) > LOADED_MAX) reload();
      else if (messages?.some(({ key, quote }) => key === message.page_key || (quote && isOutdated(quote, message)))) reload();
      setMessages((known) => {
        // An authentic message can replace a forged one in another conversation, and a reply can join a page that came late.
        if (!belongs) return known?.some(({ key }) => key === message.key) ? known.filter(({ key }) => key !== message.key) : known;
        const inside = message.key >= (known?.[0]?.key ?? 0) && (!end || message.key < end);
        return known && inside ? merge(known, [message]) : known;
      });
    } else if (event.event !== "state" && (!["delete", "remove", "reaction"].includes(event.event) || event.chat === chat)) {
      reload();
    }
  });

  const more = (): void => void (work.loads > 0 || load(messages?.[0]?.key, PAGE, true));
  return { messages, problem, behind: end !== undefined, more: complete || !messages ? undefined : more };
}
