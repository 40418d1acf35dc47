// The screen of one page. Its text stays in view above its replies, and whatever is typed here belongs to it.
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { isGroup, isRole } from "../address";
import { CallIcon, CallPeer } from "../call/Call";
import { isEmpty, replyDestination } from "../conversation/compose";
import { Composer } from "../conversation/Composer";
import { Details } from "../conversation/Details";
import { changeDraft, draftOf, moveDraft, useDraft } from "../conversation/drafts";
import { noticeSender } from "../conversation/message";
import { readOn, useReading, useShown } from "../conversation/reading";
import { Caution, LaterReport, Status } from "../conversation/Status";
import { Timeline } from "../conversation/Timeline";
import { type Chat, isUnread, offers, type Requests, versionOf } from "../device/api";
import { explain } from "../errors";
import { useRecheck } from "../platform/recheck";
import { ask, useEvents, useLoaded } from "../session";
import { distinctNames, isOutdated, now } from "../text";
import { Problem, useAction } from "../ui/action";
import { hasKeyboard, useFocus } from "../ui/focus";
import { Icon, IconButton } from "../ui/Icon";
import { Identity } from "../ui/Identity";
import type { Open, Show } from "../view";
import { type Answer, Answers } from "./Answers";
import { canCarry, offersUrgent } from "./carried";
import { Content } from "./Content";
import { type Finish, finishSoon, Undo } from "./finishing";
import { Forward, PresentHolder } from "./Forward";
import { capacityOf, chatOf, counterpartOf, toneOf, whoOf } from "./heading";
import { LaterReports } from "./LaterReports";
import { Menu } from "./Menu";
import { People } from "./People";
import { SendOn } from "./SendOn";

const RECHECK_MS = 10_000;
const STUCK_MS = 5000;

interface Props {
  pageKey: number;
  at?: number;
  peers: Chat[];
  /** The user's Done, while it waits for Undo or after it was refused. */
  finish?: Finish;
  open: Open;
  show: Show;
  onBack: () => void;
  badge?: VNode;
}

function Loaded(props: Props & Requests["page"][1]): VNode {
  const { page, replies, later_reports, to, also = [], list, at, peers, finish, open, show, onBack, badge } = props;
  const { key, mine, work } = page;
  const title = useFocus<HTMLHeadingElement>(!hasKeyboard() || work.finished === true);
  const frame = useRef<HTMLDivElement>(null);
  const shown = useShown(frame, [page]);
  useReading(frame, shown.filter(isUnread));
  const action = useAction();
  const [dialog, setDialog] = useState<"details" | "menu" | "forward" | "stat" | "urgent">();
  // The menu reports that it has closed after the dialog that it leads to has opened.
  const close = (): void => setDialog((last) => (last === dialog ? undefined : last));
  // How the user has chosen to write on a finished page.
  const [manner, setManner] = useState<"quiet" | "reopen" | "reply">();
  useLayoutEffect(() => setManner(undefined), [work.finished]);
  const drafted = !useDraft(key, isEmpty);
  // The beginning names the patient, so it returns into view when writing begins.
  useLayoutEffect(() => void (drafted && frame.current?.scrollTo(0, 0)), [drafted]);

  const counterpart = counterpartOf(page, peers);
  const callee = work.call ?? counterpart;
  const finishing = finish !== undefined && !finish.problem;
  const writable = to.length > 0 && !finishing && (!work.finished || manner !== undefined);
  const awaited = work.open === true && offers(page, "take");
  const stuck = [page, ...replies].some(({ state, written }) => state === "waiting" && now() - written > STUCK_MS);
  const subject = `${versionOf(page)} ${work.version}`;
  const nameOf = distinctNames([...to, ...also, ...peers]);
  const readers = [...to, ...also].map((peer) => nameOf(peer) + (peer.off_duty ? " (off duty)" : "")).join(", ");
  const unnamed = list && !list.current ? " and anybody else who has this page" : "";
  const leads = { quiet: "Quiet reply to ", reopen: "Reopens this page for ", reply: "Reply to " };
  // A page that is done stays open until Thanks, and any other text of an asker asks again.
  const asksAgain = work.side === "asker" && page.status?.code === "done";
  const lead = manner ? leads[manner] : asksAgain ? leads.reopen : mine ? "Follow-up to " : leads.reply;
  const thanksNext = work.can_thank && work.needs_me && !work.came_back;
  const take = (): void => action.run(() => ask("take", { key }));
  const step = (label: string, act: () => void): Answer => ({ label, act, harmless: true });
  const onceShown = (answer: Answer): Answer => (shown.length > 0 ? answer : step("Read it all", () => readOn(frame.current)));

  /** A routine message to a person or team would be chat, so the new page starts as urgent. */
  function startPage(): void {
    if (!isRole(page.chat) && draftOf(page.chat).lane === "routine") changeDraft(page.chat, { lane: "urgent" });
    open(counterpart);
  }

  const answers = [
    offers(page, "take") &&
      onceShown({ label: awaited ? "Take" : work.finished ? "Keep on my list" : "Take it anyway", act: take, primary: awaited }),
    offers(page, "cant") && { label: "Can't", act: () => action.run(() => ask("cant", { key })) },
    work.can_thank && !offers(page, "take") && { label: "Thanks", act: () => action.run(() => ask("thank", { key })), primary: thanksNext },
    !mine &&
      offers(page, "finish") &&
      !offers(page, "take") && {
        label: work.alert === "changed" ? "I have seen this" : "Done",
        act: () => finishSoon(page),
        primary: !work.can_thank && !work.came_back,
      },
    (!mine || work.came_back) &&
      work.open &&
      offers(page, "forward") && { ...step("Forward", () => setDialog("forward")), primary: work.came_back && !awaited },
    offers(page, "hide") &&
      !offers(page, "take") && { label: "Hide from my list", act: () => action.run(() => ask("hide", { key }).then(onBack)) },
    isOutdated(page) && step("Show later pages", () => open(chatOf(page, peers))),
    mine && step("New page", startPage),
    mine && !work.finished && !asksAgain && page.lane !== "stat" && canCarry(page) && step("Send as STAT", () => setDialog("stat")),
    // An answerer's text may be an order, so it always rings.
    !writable &&
      to.length > 0 &&
      (work.side === "answerer" ? step("Reply", () => setManner("reply")) : step("Quiet reply", () => setManner("quiet"))),
    offersUrgent(page) && step("Urgent message", () => setDialog("urgent")),
    !writable && offers(page, "reopen") && step("Reopen", () => setManner("reopen")),
  ];
  const choice = (send: (then?: () => void) => void): VNode => (
    <Answers
      subject={subject}
      of={[
        onceShown({ label: "Send and take it", act: () => send(take), primary: true }),
        { label: "Send without taking it", act: () => send() },
      ]}
    />
  );

  return (
    <section class="conversation page" aria-label="Page">
      <header class="bar">
        <IconButton name="back" label="Back" onClick={onBack} />
        {badge}
        <div class="lines">
          <h1 ref={title} tabIndex={-1}>
            <bdi>{whoOf(page, peers)}</bdi>
          </h1>
          <p class="detail">{mine ? "Your page" : <Identity peer={counterpart} />}</p>
        </div>
        {!isGroup(callee.chat) && <CallIcon key={callee.chat} peer={callee} />}
        <IconButton name="more" label="More actions" onClick={() => setDialog("menu")} />
      </header>
      <div class={`page-head ${toneOf(page)}${replies.length + later_reports.length > 0 ? " answered" : ""}`}>
        <div ref={frame} class="scroll" tabIndex={0} role="region" aria-label="Text of the page">
          <Content page={page} about={capacityOf(page, peers)} />
          {page.written < (peers.find(({ chat }) => chat === page.chat)?.reused ?? 0) && (
            <p class="caution check">Somebody else had this username then.</p>
          )}
        </div>
        <button type="button" class="line" title="What happened" aria-haspopup="dialog" onClick={() => setDialog("details")}>
          <span class="standing" aria-live="polite">
            <Status of={page} />
            <LaterReport of={page} />
            <Caution of={page} />
          </span>
          <Icon name="next" />
        </button>
        <People list={list} />
      </div>
      {later_reports.length > 0 && <LaterReports reports={later_reports} alone={replies.length === 0} show={show} />}
      <Timeline
        chat={page.chat}
        messages={replies}
        problem=""
        at={at}
        onReply={writable ? (reply) => changeDraft(key, { quote: reply.key }) : undefined}
      />
      <Problem text={action.problem} />
      {stuck && <Problem text="Not sent yet. If it is urgent, call." />}
      {finish && <Undo finish={finish} />}
      {!finishing && !(writable && drafted) && (
        <div class={mine ? "page-actions own" : "page-actions"}>
          {drafted && <p class="hint">Your draft has not been sent.</p>}
          {work.open && (page.status?.failed ?? page.announced ?? noticeSender(page)) && <CallPeer peer={callee} />}
          <Answers subject={subject} of={answers} />
        </div>
      )}
      {writable && (
        <Composer
          slot={key}
          destination={replyDestination(page, manner === "quiet")}
          audience={[lead, readers, unnamed]}
          placeholder="Reply about this page"
          focused={manner !== undefined}
          quickReplies={!mine && work.side !== "asker" && work.open && page.sealing === "device" && !replies.some((reply) => reply.mine)}
          messages={replies}
          choice={awaited ? choice : undefined}
          onSent={() => setManner(undefined)}
        >
          {work.open && offers(page, "forward") && <PresentHolder page={page} to={to} />}
        </Composer>
      )}
      {dialog === "details" && <Details message={page} onClose={close} />}
      {dialog === "forward" && <Forward message={page} onClose={close} />}
      {(dialog === "stat" || dialog === "urgent") && (
        <SendOn thread={props} lane={dialog} counterpart={counterpart} show={show} onClose={close} />
      )}
      {dialog === "menu" && (
        <Menu
          page={page}
          shown={shown.length > 0}
          choose={setDialog}
          toChat={() => open(noticeSender(page) ?? chatOf(page, peers))}
          onHidden={onBack}
          onClose={close}
        />
      )}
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
