// The text field of a page, and its ways to send.
import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import { FINISHING_REPLIES, isEmpty, PROMISES } from "../conversation/compose";
import { Composer, type Send, Toggle } from "../conversation/Composer";
import { changeDraft, useDraft } from "../conversation/drafts";
import { isPage, type Peer } from "../device/api";
import { distinctNames, type Phrase, utcOffset } from "../text";
import type { Show } from "../view";
import { type Answer, AnswerButton, Buttons, type Delay } from "./Answers";
import { Away } from "./Away";
import type { Thread } from "./carried";
import { Corrected } from "./Corrected";
import { isAsker, mayAnswerAndFinish, needsChoice, type Way, waysOf } from "./steps";

interface Props {
  thread: Thread;
  peers: Peer[];
  delay: Delay;
  /** Replaces a button that takes the page, until its whole text has been on screen. */
  onceShown: (answer: Answer) => Answer;
  take: () => void;
  /** Sends the draft and finishes the page. */
  finish: (urgent: boolean) => void;
  show: Show;
}

/** Returns the heading to which the page's draft belongs. One that has only just appeared does not count as seen. */
function useHeading({ page: { key, work } }: Thread, steady: boolean): number | undefined {
  const seen = useRef(work.heading);
  if (steady) seen.current = work.heading;
  const empty = useDraft(key, isEmpty);
  const began = useDraft(key, (draft) => draft.heading);
  const heading = empty ? undefined : (began ?? seen.current);
  useLayoutEffect(() => void (heading !== began && changeDraft(key, { heading })), [heading, began]);
  return heading;
}

export function Reply({ thread, peers, delay, onceShown, take, finish, show }: Props): VNode {
  const { page, replies, to, also = [], list } = thread;
  const { key, work } = page;
  const heading = useHeading(thread, delay.steady);
  const empty = useDraft(key, isEmpty);
  const chosen = useDraft(key, (draft) => draft.urgent);
  const hasToggle = !work.chooses_manner && (!work.continues_to || page.lane === "routine");
  const urgent = hasToggle ? (chosen ?? work.starts_urgent === true) : empty && chosen === true; // The latter is a reminder.
  const simple = useDraft(key, ({ pictures, quote, scaling }) => pictures.length <= 1 && !quote && !scaling);
  const promises = useDraft(key, ({ text }) => PROMISES.includes(text));
  const { ways, question } = waysOf(page, { promises, simple });
  const asksAgain = isAsker(page) && (work.finished === true || page.status?.code === "done");
  const nameOf = distinctNames([...to, ...also, ...peers]);
  const readers = [...to, ...also].map((peer) => nameOf(peer) + (peer.off_duty ? " (off duty)" : "")).join(", ");

  function answerOf(way: Way, send: Send): Answer {
    const plain = { act: () => send(), harmless: true };
    if (way === "page") return { ...plain, label: "Send as a new page", primary: true };
    if (way === "take") return onceShown({ label: "Send and take it", act: () => send({}, take), primary: true });
    if (way === "finish") return onceShown({ label: "Send and finish", act: () => finish(urgent), primary: !thread.away && !promises });
    if (way === "quiet") return { label: "Send quietly", act: () => send({ manner: way }), harmless: true };
    if (way !== "plain")
      return { label: way === "urgent" ? "Send urgently" : "Send", act: () => send({ manner: way }), harmless: true, primary: true };
    if (ways.includes("take")) return { ...plain, label: "Send without taking it" };
    // On a finished page, it may be a typed thanks or a new question.
    return { ...plain, label: asksAgain ? "Send and ask again" : "Send", primary: isAsker(page) && !asksAgain };
  }

  function audienceOf(): Phrase {
    if (work.continues_to) {
      const kind = urgent || page.lane !== "routine" ? "urgent page" : "page";
      return [`This page is ${work.untracked ? "no longer tracked" : "full"}. New ${kind} to `, nameOf(work.continues_to), ""];
    }
    const start = work.chooses_manner && asksAgain ? "Unless it is quiet, this asks again. To " : "To ";
    return [urgent ? "Urgent, to " : start, readers, list && !list.current ? " and anybody else who has this page" : ""];
  }

  const finishing = (text: string): Answer =>
    onceShown({ label: `“${text}” and finish`, act: () => (changeDraft(key, { text }), finish(urgent)) });
  const quick = page.lane !== "stat" && (page.lane === "routine" || !needsChoice(page)) ? FINISHING_REPLIES : [];
  return (
    <Composer
      slot={key}
      destination={{
        page: key,
        heading: heading ?? work.heading,
        utc_offset: utcOffset(page.written),
        manner: urgent ? "urgent" : "normal",
      }}
      audience={audienceOf()}
      placeholder={work.continues_to ? "New page" : "Reply on this page"}
      focused={false}
      quickReplies={
        mayAnswerAndFinish(page) &&
        page.sealing === "device" &&
        !replies.at(-1)?.mine &&
        quick.map((text) => <AnswerButton key={text} answer={finishing(text)} delay={delay} />)
      }
      messages={replies}
      toggle={hasToggle && <Toggle label="Urgent" on={urgent} onClick={() => changeDraft(key, { urgent: !urgent })} />}
      ways={ways.length > 0 ? (send) => <Buttons of={ways.map((way) => answerOf(way, send))} delay={delay} /> : undefined}
      question={question}
      onSent={(message) => isPage(message) && show(message)}
    >
      <Corrected page={page} began={heading} onMove={() => changeDraft(key, { heading: work.heading })} />
      <Away thread={thread} />
    </Composer>
  );
}
