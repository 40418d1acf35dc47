// The screen of one page. Its text stays in view above its replies, and whatever is typed here belongs to it.
import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { isGroup, isRole, parseAddress } from "../address";
import { CallIcon, CallPeer } from "../call/Call";
import { isEmpty } from "../conversation/compose";
import { Details } from "../conversation/Details";
import { changeDraft, draftOf, moveDraft, useDraft } from "../conversation/drafts";
import { noticeSender } from "../conversation/message";
import { readOn, useReading, useShown } from "../conversation/reading";
import { Caution, PageMarks, Status } from "../conversation/Status";
import { Timeline } from "../conversation/Timeline";
import { type Chat, isUnread, type Manner, offers, versionOf } from "../device/api";
import { explain } from "../errors";
import { useRecheck } from "../platform/recheck";
import { ask, useEvents, useLoaded } from "../session";
import { isOutdated, job, utcOffset } from "../text";
import { Problem, useAction } from "../ui/action";
import { hasKeyboard, useFocus } from "../ui/focus";
import { Icon, IconButton } from "../ui/Icon";
import { useSteady } from "../ui/steady";
import type { Open, Show } from "../view";
import { type Answer, Buttons } from "./Answers";
import { successorsOf } from "./Away";
import { Cant } from "./Cant";
import type { Thread } from "./carried";
import { Content } from "./Content";
import { Correct } from "./Correct";
import { byHeading } from "./corrections";
import { type Finish, finishSoon, Undo } from "./finishing";
import { Forward } from "./Forward";
import { capacityOf, chatOf, counterpartOf, toneOf, whoOf } from "./heading";
import { LaterReports } from "./LaterReports";
import { Menu } from "./Menu";
import { missingPartOf } from "./passing";
import { People } from "./People";
import { Reply } from "./Reply";
import { SendOn } from "./SendOn";
import { progressOf } from "./standing";
import { isThanksDue, labelOf, needsSomebodyElse, type Step, stepsOf } from "./steps";

const RECHECK_MS = 10_000;

interface Props {
  pageKey: number;
  at?: number;
  peers: Chat[];
  teams?: string[];
  /** The user's Done, while it waits for Undo or after it was refused. */
  finish?: Finish;
  open: Open;
  show: Show;
  onBack: () => void;
  badge?: VNode;
}

function Loaded(props: Props & Thread): VNode {
  const { page, replies, later_reports, to, list, at, peers, teams, finish, open, show, onBack, badge } = props;
  const { key, mine, work } = page;
  const { heading } = work;
  const title = useFocus<HTMLHeadingElement>(!hasKeyboard() || to.length === 0);
  const frame = useRef<HTMLDivElement>(null);
  const shown = useShown(frame, [page]);
  // Whoever has seen the whole of the present heading has opened its correction.
  const correction = replies.filter((reply) => reply.key === heading && shown.length > 0);
  useReading(frame, [...shown, ...correction].filter(isUnread));
  const sections = useMemo(() => byHeading(page, replies), [page, replies]);
  const action = useAction();
  const delay = useSteady<HTMLElement>(versionOf(page), undefined, true);
  const [dialog, setDialog] = useState<Step | "details" | "menu">();
  // The menu reports that it has closed after the dialog that it leads to has opened.
  const close = (): void => setDialog((last) => (last === dialog ? undefined : last));
  const drafted = !useDraft(key, isEmpty);
  // The beginning names the patient, so it returns into view when writing begins.
  useLayoutEffect(() => void (drafted && frame.current?.scrollTo(0, 0)), [drafted]);
  useLayoutEffect(() => frame.current?.scrollTo(0, 0), [versionOf(page)]);

  const counterpart = counterpartOf(page, peers);
  const callee = work.call ?? counterpart;
  const finishing = finish !== undefined && !finish.problem;
  const writable = (to.length > 0 || !!work.continues_to) && !finishing && !isOutdated(page); // An order must not stand under the wrong bed.
  const take = (): void => action.run(() => ask("take", { key, heading }));
  const leave = (request: "cant" | "thank" | "hide"): void => action.run(() => ask(request, { key, heading }).then(onBack));
  const end = (manner?: Manner): void => (finishSoon(page, manner), onBack());
  const onceShown = (answer: Answer): Answer =>
    shown.length > 0 || !offers(page, "take") ? answer : { label: "Read it all", act: () => readOn(frame.current), harmless: true };

  /** A routine message to a person or one's own team would be chat, so the new page starts as urgent. */
  function startPage(): void {
    const { kind, name } = parseAddress(page.chat);
    const asks = isRole(page.chat) || (kind === "team" && !isGroup(page.chat) && teams?.includes(name) === false);
    if (!asks && draftOf(page.chat).lane === "routine") changeDraft(page.chat, { lane: "urgent" });
    open(counterpart);
  }

  function answerOf(step: Step): Answer {
    const label = labelOf(step, page);
    const later = page.corrected_by?.key;
    if (step === "take") return onceShown({ label, act: take, primary: work.open && (!work.take_optional || !!work.forwarded_by) });
    if (step === "done") return onceShown({ label, act: () => end(), primary: !work.came_back && !isOutdated(page) });
    // A STAT's cover must not wait for a reason.
    if (step === "thank" || step === "hide" || (step === "cant" && page.lane === "stat"))
      return { label, act: () => leave(step), primary: step === "thank" && isThanksDue(page) };
    if (step === "remind") return { label, act: () => changeDraft(key, { urgent: true }), harmless: true };
    if (step === "new") return { label, act: startPage, harmless: true };
    if (step === "later")
      return {
        label,
        act: () => (later ? show({ ...page, key: later }) : open(chatOf(page, peers))),
        harmless: true,
        primary: true,
      };
    return { label, act: () => setDialog(step), harmless: true, primary: step === "choose" };
  }
  const steps = stepsOf(
    page,
    replies.some((reply) => reply.mine),
  );
  const toChat = { label: "Open the conversation", act: () => open(noticeSender(page) ?? chatOf(page, peers)) };
  const calls = work.open && !needsSomebodyElse(page) && (page.status?.failed ?? page.announced ?? noticeSender(page));

  return (
    <section ref={delay.ref} class="conversation page" aria-label="Page">
      <header class="bar">
        <IconButton name="back" label="Back" onClick={onBack} />
        {badge}
        <div class="lines">
          <h1 ref={title} tabIndex={-1}>
            <bdi>{whoOf(page, peers)}</bdi>
          </h1>
          <p class="detail">{mine ? "Your page" : <bdi>{job(counterpart)}</bdi>}</p>
        </div>
        {!isGroup(callee.chat) && <CallIcon key={callee.chat} peer={callee} />}
        <IconButton name="more" label="More actions" onClick={() => setDialog("menu")} />
      </header>
      <div class={`page-head ${toneOf(page)}${replies.length + later_reports.length > 0 ? " answered" : ""}`}>
        <div ref={frame} class="scroll" tabIndex={0} role="region" aria-label="Text of the page">
          <div data-key={heading === key ? undefined : heading}>
            <Content page={page} about={capacityOf(page, peers)} />
          </div>
          {page.written < (peers.find(({ chat }) => chat === page.chat)?.reused ?? 0) && (
            <p class="caution check">Somebody else had this username then.</p>
          )}
        </div>
        <button type="button" class="line" title="What happened" aria-haspopup="dialog" onClick={() => setDialog("details")}>
          <span class="standing" aria-live="polite">
            <Status of={page} />
            {!page.status?.failed && progressOf(page)}
            <PageMarks of={page} />
            <Caution of={page} />
          </span>
          <Icon name="next" />
        </button>
        <People list={list} />
      </div>
      {later_reports.length > 0 && <LaterReports reports={later_reports} alone={replies.length === 0} show={show} />}
      <Timeline
        chat={page.chat}
        messages={sections.replies}
        dividers={sections.dividers}
        onContinue={(text) =>
          action.run(async () => show((await ask("continue", { key: text.key, utc_offset: utcOffset(page.written) })).message))
        }
        problem=""
        marksUrgent={page.lane === "routine"}
        at={at}
        onReply={writable ? (reply) => changeDraft(key, { quote: reply.key }) : undefined}
      />
      <Problem text={action.problem} />
      {finish && <Undo finish={finish} />}
      {!finishing && !(writable && drafted) && (
        <div class="page-actions">
          {drafted && <p class="hint">Your draft has not been sent.</p>}
          {work.answered && isThanksDue(page) && <p class="hint">Thanks ends this page for both of you.</p>}
          {calls && <CallPeer peer={callee} />}
          <Buttons of={steps.shown.map(answerOf)} delay={delay} />
        </div>
      )}
      {writable && (
        <Reply
          thread={props}
          peers={peers}
          delay={delay}
          onceShown={onceShown}
          take={take}
          show={show}
          finish={(urgent) => end(urgent ? "urgent" : "normal")}
        />
      )}
      {dialog === "details" && <Details message={page} onClose={close} />}
      {dialog === "forward" && <Forward message={page} onClose={close} />}
      {dialog === "choose" && <Forward message={page} passing={missingPartOf(page)} usual={successorsOf(props)} onClose={close} />}
      {dialog === "cant" && <Cant page={page} onDone={onBack} onClose={close} />}
      {dialog === "correct" && <Correct page={page} show={show} onClose={close} />}
      {dialog === "stat" && <SendOn thread={props} counterpart={counterpart} show={show} onClose={close} />}
      {dialog === "menu" && <Menu page={page} steps={[...steps.more.map(answerOf), toChat]} end={() => end()} onClose={close} />}
    </section>
  );
}

export function PageScreen(props: Props): VNode {
  const { pageKey: key, show, onBack } = props;
  // A notice about a STAT is removed when the text arrives, which then has its own banner and row.
  useEvents((event) => event.event === "remove" && event.key === key && onBack());
  const { value, error } = useLoaded(async () => {
    const loaded = await ask("page", { key });
    // A reply stands in for its page until that arrives, and may have got a draft meanwhile.
    for (const reply of loaded.replies) moveDraft(reply.key, loaded.page.key);
    return loaded;
  }, [useRecheck(RECHECK_MS)]);
  useLayoutEffect(() => void (value && value.page.key !== key && show(value.page)), [value]);
  if (value && !error) return <Loaded {...props} {...value} />;
  return (
    <section class="conversation" aria-label="Page">
      <header class="bar">
        <IconButton name="back" label="Back" onClick={onBack} />
      </header>
      <Problem text={error ? explain(error) : ""} />
    </section>
  );
}
