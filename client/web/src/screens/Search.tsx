// One search over the staff directory, the roles, the teams and this device's messages.
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import { SERVICE_CHAT, teamChat, userChat } from "../address";
import { type Chat, type Directory, isPage, type Message } from "../device/api";
import { explain } from "../errors";
import { groupSize } from "../groups/Members";
import { NewGroup, useGroups } from "../groups/NewGroup";
import { Clipped, PageRow, ReplyPreview } from "../page/PageRow";
import { Holder, Route } from "../roles/Holder";
import { ReachTags, useReach } from "../roles/reach";
import { ask, useLoaded } from "../session";
import { brief, count, namesakesAmong, visible } from "../text";
import { Problem } from "../ui/action";
import { useFocus } from "../ui/focus";
import { Icon, IconButton } from "../ui/Icon";
import { Identity } from "../ui/Identity";
import { Row } from "../ui/Row";
import type { Open, Show } from "../view";
import { Preview } from "./List";
import { OnCall } from "./OnCall";

const RESULTS = 30;
const ROUTES = 4; // Each is a request to the cluster, and a device keeps few of them open.

function Group({ title, children }: { title: string; children: ComponentChildren[] }): VNode | null {
  if (children.length === 0) return null;
  return (
    <>
      <h2 class="group">{title}</h2>
      <ul class="rows" aria-label={title}>
        {children}
      </ul>
    </>
  );
}

/** A reply is shown under its page, which names the patient. An earlier heading takes that place, struck out. */
function ReplyHit({ reply, show }: { reply: Message; show: Show }): VNode {
  return (
    <li>
      <button type="button" class="page-row" onClick={() => show(reply)}>
        {!reply.heading && (
          <Clipped>
            <bdi>{visible(reply.page_text ?? "")}</bdi>
          </Clipped>
        )}
        <span class="line detail">
          {(reply.heading ?? reply.crossed) ? (
            <ReplyPreview reply={reply} />
          ) : (
            <Clipped>
              <ReplyPreview reply={reply} />
            </Clipped>
          )}
          <time>{brief(reply.written)}</time>
        </span>
      </button>
    </li>
  );
}

interface Props {
  user: string;
  chats: Chat[];
  /** What was typed before the screen was locked. */
  query?: string;
  open: Open;
  showHit: (message: Message, query: string) => void;
  onBack: () => void;
}

export function Search(props: Props): VNode {
  const [onCall, setOnCall] = useState(false);
  return onCall ? <OnCall open={props.open} onBack={props.onBack} /> : <Results {...props} showOnCall={() => setOnCall(true)} />;
}

function Results({ user, chats, query = "", open, showHit, onBack, showOnCall }: Props & { showOnCall: () => void }): VNode {
  const [typed, setTyped] = useState(query);
  const show: Show = (message) => showHit(message, typed);
  const [wanted, setWanted] = useState(RESULTS);
  const text = typed.trim();
  const directory = useLoaded(
    async () => {
      const search = (words: string): Promise<Directory> => ask("directory", { text: words, count: RESULTS });
      const [answer, all] = await Promise.all([search(text), text ? undefined : search("%")]);
      const others = all?.roles.filter(({ chat }) => !answer.roles.some((own) => own.chat === chat)) ?? [];
      return { ...answer, text, roles: [...answer.roles, ...others].slice(0, RESULTS), partial: answer.partial || all?.partial };
    },
    [text],
    (event) => event.event === "state",
  );
  const found = useLoaded(
    async () => (text ? (await ask("search", { text, count: wanted })).messages : []),
    [text, wanted],
    // The results stay while one of them is open, where it can be taken, finished or recalled.
    ({ event, message }) => ["delete", "remove", "expired"].includes(event) || isListed(message as Message | undefined),
  );
  function isListed(changed?: Message): boolean {
    return found.value?.some(({ key }) => key === changed?.key) === true;
  }
  const people = directory.value?.people.filter((person) => person.user !== user && userChat(person.user) !== SERVICE_CHAT) ?? [];
  const teams = directory.value?.teams ?? [];
  const roles = directory.value?.roles ?? [];
  const reachOf = useReach(roles.flatMap(({ holder }) => holder?.person ?? []));
  const routed = roles.filter(({ holder }) => text && !holder).slice(0, ROUTES);
  const groups = useGroups(text);
  const messages = found.value ?? [];
  const settled = directory.value?.text === text;
  const hasNamesake = namesakesAmong(chats);
  const total = roles.length + people.length + teams.length + groups.length + messages.length;
  const roleGroup = (
    <Group title="Roles">
      {roles.map((role) => {
        const unknown = !role.holder && directory.value?.partial;
        const vacant = !role.holder && !unknown;
        return (
          <Row key={role.chat} peer={role} onClick={() => open(role)}>
            <span class={vacant ? "holder vacant" : "holder"}>
              <Holder role={unknown ? "unknown" : role} />
              {vacant && routed.includes(role) && (
                <>
                  . <Route role={role} />
                </>
              )}
            </span>
            {!role.mine && <ReachTags reach={reachOf(role.holder?.person)} />}
          </Row>
        );
      })}
    </Group>
  );

  return (
    <>
      <header class="bar">
        <IconButton name="back" label="Back" onClick={onBack} />
        <h1 class="reader-only">Search</h1>
        <input
          ref={useFocus<HTMLInputElement>(!query)}
          type="search"
          dir="auto"
          aria-label="Search people, teams and messages"
          placeholder="Name, role, team or message"
          autocomplete="off"
          spellcheck={false}
          maxlength={60}
          value={typed}
          onInput={(event) => (setTyped(event.currentTarget.value), setWanted(RESULTS))}
          onKeyDown={(event) => event.key === "Escape" && onBack()}
        />
      </header>
      <div class="scroll" aria-busy={!settled}>
        <Problem text={directory.error ? explain(directory.error) : ""} />
        {!text && (
          <button type="button" class="row shortcut" onClick={showOnCall}>
            <Icon name="role" />
            Who is on call
          </button>
        )}
        {!text && <NewGroup user={user} open={open} />}
        {text && roleGroup}
        <Group title="People">
          {people.map((person) => {
            const peer = { ...person, chat: userChat(person.user) };
            return (
              <Row key={peer.chat} peer={peer} onClick={() => open(peer)}>
                <Identity peer={peer} />
                {person.similar && <span class="tag">Similar spelling</span>}
                {!person.reachable && <span class="tag">No device</span>}
                <ReachTags reach={person} />
              </Row>
            );
          })}
        </Group>
        <Group title="Groups">
          {groups.map((peer) => (
            <Row key={peer.chat} peer={peer} onClick={() => open(peer)}>
              {peer.group && groupSize(peer.group)}
            </Row>
          ))}
        </Group>
        <Group title="Teams">
          {teams.map(({ team, name, members }) => (
            <Row key={team} peer={{ chat: teamChat(team), name }} onClick={() => open({ chat: teamChat(team), name })}>
              {members > 0 ? count(members, "member") : "Team"}
            </Row>
          ))}
        </Group>
        {!text && roleGroup}
        <Group title="Messages">
          {messages.map((message) => {
            if (isPage(message)) return <PageRow key={message.key} page={message} peers={chats} show={show} />;
            if (message.page_text !== undefined) return <ReplyHit key={message.key} reply={message} show={show} />;
            const peer = chats.find((chat) => chat.chat === message.chat) ?? { chat: message.chat };
            return (
              <Row key={message.key} peer={peer} time={message.written} namesake={hasNamesake(peer)} onClick={() => show(message)}>
                <Preview message={message} />
              </Row>
            );
          })}
        </Group>
        {messages.length === wanted && (
          <button type="button" class="link-row" onClick={() => setWanted(2 * wanted)}>
            Show earlier messages
          </button>
        )}
        <p class="empty" role="status">
          {settled && total === 0 && (text ? "Nothing found. " : "Type a colleague's name, role or department. ")}
          {settled && text && directory.value?.partial && "The staff directory is not available now, so some people may be missing. "}
          {settled && text && directory.value?.more && "There are more results. Type more to narrow them."}
        </p>
      </div>
    </>
  );
}
