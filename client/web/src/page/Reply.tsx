// The text field of a page, with Urgent beside it and at most two ways to send.
import type { VNode } from "preact";

import { FINISHING_REPLIES, PROMISES } from "../conversation/compose";
import { Composer, type Send, Toggle } from "../conversation/Composer";
import { changeDraft, useDraft } from "../conversation/drafts";
import { offers, type Peer } from "../device/api";
import { distinctNames } from "../text";
import { type Answer, AnswerButton, Buttons, type Delay } from "./Answers";
import { Away } from "./Away";
import type { Thread } from "./carried";
import { isAsker, needsChoice } from "./steps";

interface Props {
  thread: Thread;
  peers: Peer[];
  delay: Delay;
  /** Replaces a button that takes the page, until its whole text has been on screen. */
  onceShown: (answer: Answer) => Answer;
  take: () => void;
  /** Sends the draft and finishes the page. */
  finish: (urgent: boolean) => void;
}

export function Reply({ thread, peers, delay, onceShown, take, finish }: Props): VNode {
  const { page, replies, to, also = [], list } = thread;
  const { key, work } = page;
  const urgent = useDraft(key, (draft) => draft.urgent) ?? work.starts_urgent === true;
  const simple = useDraft(key, ({ pictures, quote, scaling }) => pictures.length <= 1 && !quote && !scaling);
  const asker = isAsker(page);
  const promises = useDraft(key, ({ text }) => PROMISES.includes(text));
  const chooses = needsChoice(page) || (promises && !asker && offers(page, "take"));
  const finishes = !asker && offers(page, "finish") && work.alert !== "changed";
  const asksAgain = asker && (work.finished === true || page.status?.code === "done");
  const nameOf = distinctNames([...to, ...also, ...peers]);
  const readers = [...to, ...also].map((peer) => nameOf(peer) + (peer.off_duty ? " (off duty)" : "")).join(", ");

  function waysOf(send: Send): Answer[] {
    const plain = { label: asksAgain ? "Send and ask again" : "Send", act: () => send(), harmless: true };
    if (chooses)
      return [
        onceShown({ label: "Send and take it", act: () => send({}, take), primary: true }),
        { ...plain, label: "Send without taking it" },
      ];
    if (asker)
      return [
        { label: "Send quietly", act: () => send({ page: key, manner: "quiet" }), harmless: true },
        { ...plain, primary: !asksAgain }, // It may be a typed thanks, or a new question.
      ];
    return [plain, onceShown({ label: "Send and finish", act: () => finish(urgent), primary: !thread.away && !promises })];
  }

  const finishing = (text: string): Answer =>
    onceShown({ label: `“${text}” and finish`, act: () => (changeDraft(key, { text }), finish(urgent)) });
  const quick = finishes && page.lane !== "stat" && (page.lane === "routine" || !needsChoice(page)) ? FINISHING_REPLIES : [];
  return (
    <Composer
      slot={key}
      destination={{ page: key, manner: urgent ? "urgent" : "normal" }}
      audience={[urgent ? "Urgent, to " : "To ", readers, list && !list.current ? " and anybody else who has this page" : ""]}
      placeholder="Reply on this page"
      focused={false}
      quickReplies={
        finishes &&
        page.sealing === "device" &&
        !replies.at(-1)?.mine &&
        quick.map((text) => <AnswerButton key={text} answer={finishing(text)} delay={delay} />)
      }
      messages={replies}
      toggle={<Toggle label="Urgent" on={urgent} onClick={() => changeDraft(key, { urgent: !urgent })} />}
      ways={asker || chooses || (finishes && simple) ? (send) => <Buttons of={waysOf(send)} delay={delay} /> : undefined}
      mustChoose={chooses}
    >
      <Away thread={thread} />
    </Composer>
  );
}
