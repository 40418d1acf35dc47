// The list beside the open page or conversation. A narrow screen shows one of them.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { CallPeer } from "../call/Call";
import { CallersBanner, CallersDialog, CallersSetting, useCallers } from "../call/Callers";
import { Conversation } from "../conversation/Conversation";
import { hasUnsavedDrafts, useDrafts } from "../conversation/drafts";
import type { Message, State } from "../device/api";
import { useDirect } from "../direct/direct";
import { Finished } from "../page/Finished";
import { Undo, useFinishes } from "../page/finishing";
import { Forwarded } from "../page/Forwarded";
import { PageScreen } from "../page/PageScreen";
import { useCalendar } from "../platform/calendar";
import { usePush } from "../platform/push";
import { forwardedIn } from "../roles/handover";
import { useOwnRoles } from "../roles/own";
import { RoleBar } from "../roles/OwnRoles";
import { ShiftBar } from "../shift/ShiftBar";
import { EarlierSignIns } from "../shift/SignIns";
import { Banners } from "../ui/Banners";
import { IconButton } from "../ui/Icon";
import { type Open, parentOf, type Show, type View } from "../view";
import { type Alert, alerting } from "./alerts";
import { List } from "./List";
import type { Lists } from "./lists";
import { useView } from "./navigation";
import { SoundWarning, WakeWarning } from "./Notifications";
import { useNotified } from "./notified";
import { Outage } from "./Outage";
import { Another, Awaiting, Troubled, Unsent } from "./PageBanners";
import { Search } from "./Search";
import { Settings } from "./Settings";

const TWO_PANES = matchMedia("(min-width: 720px)"); // As in style/screens.css.

function useTwoPanes(): boolean {
  const [wide, setWide] = useState(TWO_PANES.matches);
  useEffect(() => {
    const update = (): void => setWide(TWO_PANES.matches);
    TWO_PANES.addEventListener("change", update);
    return () => TWO_PANES.removeEventListener("change", update);
  }, []);
  return wide;
}

interface Props {
  state: State;
  lists?: Lists;
  update?: () => void;
  onLock: () => void;
}

export function Home({ state, lists, update, onLock }: Props): VNode {
  const { pages = [], chats = [], peers = [] } = lists ?? {};
  const { view, go } = useView();
  const back = (): void => go(parentOf(view));
  const home = (): void => go({});
  const drafts = useDrafts();
  const twoPanes = useTwoPanes();
  const searching = view.list === "search";
  const roles = useOwnRoles(state, searching);
  const finishes = useFinishes().filter(({ key, problem }) => !problem || pages.some((page) => page.key === key && page.work.open));
  // The channel must outlast the step from a conversation to one of its pages: in an outage, it cannot be opened again.
  const inside = view.page ?? view.peer;
  useDirect(inside?.chat ?? "");
  useCalendar();
  const push = usePush(state.online);
  const [settings, setSettings] = useState(false);
  const callers = useCallers();
  const [showsCallers, setShowsCallers] = useState(false);
  const open: Open = ({ chat, name, title, department, group }, at) => go({ peer: { chat, name, title, department, group }, at });
  const screenOf = ({ key, chat, work, page_key }: Message): View =>
    (work ?? page_key) ? { page: { key: page_key ?? key, chat } } : { peer: { chat } };
  const show: Show = (message) => go(screenOf(message));
  const showHit = (hit: Message, query: string): void =>
    go({ ...screenOf(hit), list: "search", query, at: hit.work ? undefined : hit.key });
  const enter =
    (from: View): Show =>
    ({ key, chat }) =>
      go({ ...from, page: { key, chat } });
  function toList(): void {
    setSettings(false);
    setShowsCallers(false);
    if (inside ?? view.list) go({});
  }
  useNotified(lists, state.clock_offset, { toList, show });
  const search = (): void => go({ ...view, list: "search" });
  const covered = searching && !twoPanes && view.query === undefined;
  const current = covered ? undefined : view.page?.key;
  const listed = !view.list && (!inside || twoPanes);

  const finishing = finishes.filter(({ problem }) => !problem).map(({ key }) => key);
  const undo = finishes.map(
    (finish) => finish.key !== current && <Undo key={finish.key} finish={finish} onOpen={() => go({ page: finish })} />,
  );

  function banner(alert: Alert): VNode | undefined {
    const [message, ...others] = alerting(lists, alert, current);
    if (!message) return undefined;
    const Banner = current && message.page_key !== current ? Another : alert === "call" || alert === "changed" ? Troubled : Awaiting;
    return <Banner key={message.key} message={message} peers={peers} more={others.length} show={() => show(message)} />;
  }
  const [answer, unseen, correction, changed] = [banner("answer"), banner("unseen"), banner("correction"), banner("changed")];
  // The call button stays in view when another banner comes before its own.
  const callee = !current && (answer ?? unseen ?? correction ?? changed) ? alerting(lists, "call")[0]?.work?.call : undefined;

  function listPane(): VNode {
    const ways = { peers, show: enter({ list: view.list }), onBack: home };
    if (searching)
      return (
        <Search
          user={state.user}
          chats={peers}
          query={view.query}
          open={open}
          showHit={showHit}
          onBack={view.query === undefined ? back : home}
        />
      );
    if (view.list === "finished") return <Finished current={current} {...ways} />;
    if (view.list === "forwarded") return <Forwarded pages={forwardedIn(pages)} {...ways} />;
    return (
      <>
        <header class="bar">
          <h1>Messages</h1>
          <IconButton name="search" label="Search" onClick={search} />
          {state.pin && <IconButton name="lock" label="Lock" onClick={onLock} />}
          <IconButton name="settings" label="Settings" onClick={() => setSettings(true)} />
        </header>
        <RoleBar own={roles} state={state} />
        {lists && (
          <List lists={lists} drafts={drafts ?? []} finishing={finishing} undo={listed && undo} view={view} go={go} open={open} show={show}>
            {state.until !== undefined && <EarlierSignIns state={state} />}
          </List>
        )}
      </>
    );
  }

  function mainPane(): VNode {
    if (!inside || !lists || !drafts) return <p class="conversation empty">Choose a page or a chat, or start a new one.</p>;
    const { page, peer, list, query, at } = view;
    const results = query === undefined ? {} : { list, query };
    const reopen: Open = (other, key) => (other.chat === peer?.chat ? go({ ...results, peer, at: key }) : open(other, key));
    const here = page ? pages.find(({ key }) => key === page.key) : chats.find(({ chat }) => chat === inside.chat);
    const unread = [...pages, ...chats.filter((chat) => !chat.muted_until)].reduce(
      (sum, row) => sum + (row === here ? 0 : (row.unread ?? 0)),
      0,
    );
    const badge = (
      <span class="count elsewhere">
        {unread > 99 ? "99+" : unread}
        <span class="reader-only"> unread elsewhere</span>
      </span>
    );
    const ways = { at, peers, teams: state.teams, open: reopen, show, badge: twoPanes || unread === 0 ? undefined : badge };
    if (page) {
      const finish = finishes.find(({ key }) => key === page.key);
      return <PageScreen key={`${page.key} ${at}`} pageKey={page.key} finish={finish} onBack={back} {...ways} />;
    }
    const chat = peers.find(({ chat }) => chat === inside.chat);
    return (
      <Conversation
        key={`${inside.chat} ${at}`}
        peer={chat ?? inside}
        chat={chat}
        row={[...chats, ...lists.empty_pinned].find(({ chat }) => chat === inside.chat)}
        pages={pages}
        enter={enter({ ...results, peer })}
        onBack={back}
        {...ways}
      />
    );
  }

  return (
    <div class={`home${inside && !covered ? " in-conversation" : ""}${(inside ?? view.list) ? " working" : ""}`}>
      <ShiftBar state={state} own={roles} />
      <aside aria-label="Alerts">
        <Banners place={view} beside={callee?.phone && <CallPeer peer={callee} />}>
          {answer}
          {unseen}
          {correction}
          {changed}
          {state.waiting_stat > 0 && <Unsent stat />}
          {banner("call")}
          {state.waiting_stat === 0 && state.waiting_pages > 0 && <Unsent />}
          <Outage state={state} chats={peers} />
          <SoundWarning />
          {update && !inside && !hasUnsavedDrafts() && (
            <button type="button" class="banner calm" data-brief="A new version is ready" onClick={update}>
              A new version is ready. Restart now
            </button>
          )}
          {listed && <WakeWarning push={push} onOpen={() => setSettings(true)} />}
          {listed && callers.new && <CallersBanner onOpen={() => setShowsCallers(true)} />}
        </Banners>
        {!listed && undo}
      </aside>
      <main>
        <section class="list-pane" aria-label="Pages and chats">
          {listPane()}
        </section>
        {mainPane()}
      </main>
      {settings && (
        <Settings state={state} push={push} onClose={() => setSettings(false)}>
          <CallersSetting callers={callers} onOpen={() => setShowsCallers(true)} />
        </Settings>
      )}
      {showsCallers && <CallersDialog numbers={callers.numbers} onClose={() => setShowsCallers(false)} />}
    </div>
  );
}
