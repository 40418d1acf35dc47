// The chat with a person, team or group, in which pages are cards; or the pages to a role. Nothing typed here joins a page.
import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { isGroup, isRole, isTeam, parseAddress, SERVICE_CHAT } from "../address";
import { CallIcon } from "../call/Call";
import type { Chat, ChatRow, Page, Peer } from "../device/api";
import { useDirectChat } from "../direct/direct";
import { groupSize } from "../groups/Members";
import { PageRow } from "../page/PageRow";
import { Holder, RoleWarning, useHolding } from "../roles/Holder";
import { PeerOffDuty } from "../screens/Duty";
import { ask } from "../session";
import { distinctNames, job, peerName } from "../text";
import { Avatar } from "../ui/Avatar";
import { Banners } from "../ui/Banners";
import { hasKeyboard, useFocus } from "../ui/focus";
import { IconButton } from "../ui/Icon";
import type { Open, Show } from "../view";
import { About } from "./About";
import { asksOf, audienceOf, destinationOf } from "./compose";
import { Composer, Toggle } from "./Composer";
import { changeDraft, moveDraft, useDraft } from "./drafts";
import { inOrder } from "./entries";
import { useHistory } from "./history";
import { noticeSender } from "./message";
import { MayReach } from "./Reach";
import { Timeline } from "./Timeline";

interface Props {
  peer: Peer;
  /** Absent until the first message. */
  chat?: Chat;
  /** Its entry in the list, if it has any chat. */
  row?: ChatRow;
  at?: number;
  peers: Peer[];
  /** The teams that the user is in, if the cluster has routine pages for teams. */
  teams?: string[];
  /** The pages on the list, whose cards show what is unread. */
  pages: Page[];
  open: Open;
  show: Show;
  /** Like `show`, but Back returns here. */
  enter: Show;
  onBack: () => void;
  /** What Back leads to: the count of messages that are unread elsewhere. */
  badge?: VNode;
}

export function Conversation({ peer, chat, row, at, peers, teams, pages, open, show, enter, onBack, badge }: Props): VNode {
  const history = useHistory(peer.chat, chat?.unread ?? 0, chat?.last.key ?? 0, at);
  const messages = useMemo(() => history.messages && inOrder(history.messages), [history.messages]);
  const [about, setAbout] = useState(false);
  const lane = useDraft(peer.chat, (draft) => draft.lane);
  const announces = useDraft(peer.chat, (draft) => draft.announces);
  const address = parseAddress(peer.chat);
  const outsider = address.kind === "team" && !isGroup(peer.chat) && teams?.includes(address.name) === false;
  const choice = asksOf(peer.chat, { lane, announces }, outsider);
  const asks = choice ?? lane !== "routine";
  const writes = !chat || asks || isRole(peer.chat) || lane !== "routine" || (chat.last.change === "create" && chat.unread === 0);
  const title = useFocus<HTMLHeadingElement>(!writes && !hasKeyboard());
  const last = messages?.filter(({ change }) => !change).at(-1);
  const outside = peer.group?.member === false;
  const service = peer.chat === SERVICE_CHAT;
  const writable = !service && !outside;
  const caller = last && noticeSender(last);
  const role = useHolding(peer.chat, chat?.last.key);
  const showNewest = (): void => open(peer);
  const direct = useDirectChat() === peer.chat;

  const writeToCover: Open = (cover) => {
    moveDraft(peer.chat, cover.chat);
    open(cover);
  };

  function detail(): VNode | string {
    if (role) return <Holder role={role} />;
    if (peer.group) return groupSize(peer.group);
    return service ? "Notices from the service" : address.kind === "team" ? "Team" : <bdi>{job(peer)}</bdi>;
  }
  return (
    <section class="conversation" aria-label="Conversation" data-direct={direct}>
      <header class="bar">
        <IconButton name="back" label="Back" onClick={onBack} />
        {badge}
        <Avatar peer={peer} />
        <div class="lines">
          <h1 ref={title} tabIndex={-1}>
            <bdi>{distinctNames([peer, ...peers])(peer)}</bdi>
          </h1>
          <p class={role ? "detail holder" : "detail"}>{detail()}</p>
        </div>
        {!service && !peer.group && <CallIcon peer={peer} />}
        <IconButton name="info" label="Details" onClick={() => setAbout(true)} />
      </header>
      <Timeline
        skippable
        reused={chat?.reused}
        chat={peer.chat}
        messages={messages}
        more={history.more}
        problem={history.problem}
        at={at}
        showNewest={history.behind ? showNewest : undefined}
        showEarlier={(key) =>
          void ask("page", { key }).then(
            ({ page }) => enter(page),
            () => open(peer, key),
          )
        }
        onReply={writable && !role ? ({ key }) => changeDraft(peer.chat, { quote: key }) : undefined}
        writeTo={open}
        card={(page) => <PageRow card page={pages.find(({ key }) => key === page.key) ?? page} peers={[peer]} show={enter} />}
      />
      <Banners>
        {chat?.changed && !messages?.some(({ changed }) => changed) && (
          <button type="button" class="banner warning" data-brief="Safety number changed" onClick={() => setAbout(true)}>
            Safety number changed. Tap for details
          </button>
        )}
        {address.kind === "user" && <PeerOffDuty peer={peer} open={writeToCover} />}
        {role && <RoleWarning role={role} />}
      </Banners>
      {caller && (
        <button type="button" class="banner calm" onClick={() => open(caller)}>
          <b>
            Write to <bdi>{peerName(caller)}</bdi>
          </b>
        </button>
      )}
      {outside && <p class="banner calm">You are not in this group, so you cannot write to it.</p>}
      {writable && (
        <Composer
          slot={peer.chat}
          destination={destinationOf(peer.chat, choice, lane)}
          audience={audienceOf(peer, lane, choice)}
          placeholder={(role ?? asks) ? "Bed, patient, need" : isTeam(peer.chat) && !peer.group ? "To the team only" : "Message"}
          focused={writes}
          quickReplies={
            !role &&
            (!isTeam(peer.chat) || isGroup(peer.chat)) &&
            lane === "routine" &&
            !asks &&
            !history.behind &&
            last?.mine === false &&
            !last.work &&
            last.sealing === "device" &&
            []
          }
          messages={messages}
          onSent={(message) => (message.work ? show(message) : at && showNewest())}
        >
          {choice !== undefined && (
            <div class="beside" role="group" aria-label="Ask or announce">
              <Toggle label="Ask" on={asks} onClick={() => changeDraft(peer.chat, { announces: false })} />
              <Toggle label="Announce" on={!asks} onClick={() => changeDraft(peer.chat, { announces: true })} />
              <p class="hint">{asks ? "You ask: one of them takes it." : "You announce: nobody has to answer."}</p>
            </div>
          )}
          {!role && !asks && lane === "routine" && last?.work?.open && <p class="hint">This is chat. To reply about a page, open it.</p>}
          {(role ?? asks) && messages?.some(({ work }) => work?.open) && <p class="hint">To follow up on a page above, open it instead.</p>}
          {(lane === "stat" || role) && (
            <MayReach chat={peer.chat} shown={lane === "stat"} holder={typeof role === "object" ? role.holder?.person : undefined} />
          )}
        </Composer>
      )}
      {about && <About peer={peer} role={role} row={row} stored={chat !== undefined} onClose={() => setAbout(false)} onDeleted={onBack} />}
    </section>
  );
}
