// The roles and pages of a hand-over, each with who gets it.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole } from "../address";
import { isUnread, type Peer, type Role } from "../device/api";
import { Choose } from "../page/Choose";
import { ReplyPreview, Subject } from "../page/PageRow";
import { mayFinish, mayHold, type PageMove, type Plan, type Target, usualEnd } from "../roles/handover";
import { ending, now, peerName, peerOf, personName, preview } from "../text";
import { Button } from "../ui/Button";
import { Dialog } from "../ui/Dialog";

const FATES: Record<string, string> = { finish: "Done", rest: "Not handed over", blocked: "Open it first", passed: "Handed over" };

/** The search also finds roles, but only a person can take over. */
export function personOf(peer: Peer & Partial<Role>): Promise<Peer> {
  if (isRole(peer.chat) && (peer.mine || !peer.holder)) return Promise.reject(new Error(`No colleague holds ${peerName(peer)}`));
  return Promise.resolve(peer.holder ? peerOf(peer.holder) : peer);
}

function termOf(role: Role, to: Peer | undefined, lends: boolean): string {
  if (to && lends) return "Yours again when you are back";
  if (to && usualEnd(role, now()) < (role.until ?? Infinity)) return "For 12 hours, then yours again";
  return role.until ? `Until ${ending(role.until)}, then ${role.next ? personName(role.next) : "nobody"}` : "";
}

interface Props extends Plan {
  colleagues: [Peer, string][];
  /** Nobody has been chosen to take over yet. */
  asks: boolean;
  lends: boolean;
  onChosen: (id: string | number, to?: Target) => void;
}

export function Moves({ roles, pages, colleagues, asks, lends, onChosen }: Props): VNode {
  const [subject, setSubject] = useState<{ id: string | number; title: string; role?: Role; follows?: boolean }>();
  async function choose(to: Peer | "keep"): Promise<void> {
    const target = to === "keep" ? to : await personOf(to);
    if (subject?.role && target !== "keep" && !mayHold(subject.role, target))
      throw new Error(`${peerName(target)} may not hold this role.`);
    onChosen(subject?.id ?? "", target);
    setSubject(undefined);
  }
  const receiver = (about: typeof subject, to?: Peer, fate = asks ? "Choose" : "Stays with me"): VNode => (
    <Button kind="quiet" label={to ? `To ${peerName(to)}` : fate} waits={!about} onClick={() => setSubject(about)} />
  );
  const roleRows = roles.map(({ role, to }) => (
    <li key={role.chat}>
      <span class="lines">
        <bdi class="name">{peerName(role)}</bdi>
        <bdi class="detail">{termOf(role, to, lends)}</bdi>
      </span>
      {receiver({ id: role.chat, title: peerName(role), role }, to)}
    </li>
  ));

  function row({ page, how, to }: PageMove): VNode {
    const { key, last_reply: reply, work } = page;
    const isFixed = ["blocked", "passed", "finish"].includes(how) || work.hand_over === "answer";
    return (
      <li key={key}>
        <span class="lines">
          <span>
            <Subject page={page} />
          </span>
          {reply && (isUnread(reply) || how === "rest" || mayFinish(page)) && (
            <span class="detail">
              {isUnread(reply) && <b>Unread: </b>}
              <ReplyPreview reply={reply} />
            </span>
          )}
        </span>
        {receiver(isFixed ? undefined : { id: key, title: preview(page), follows: how === "follow" }, to, FATES[how])}
        {mayFinish(page) && how !== "passed" && (
          <label class="tick-box">
            <input type="checkbox" checked={how === "finish"} onChange={() => onChosen(key, how === "finish" ? undefined : "finish")} />
            Nothing is left to do
          </label>
        )}
      </li>
    );
  }

  const groupOf = ({ page: { mine, work } }: PageMove): string =>
    work.settled ? "Answered pages" : mine || work.side === "asker" ? "Your own pages" : "Pages for you";
  const groups = ["Pages for you", "Your own pages", "Answered pages"].map(
    (title) => [title, pages.filter((move) => groupOf(move) === title).map(row)] as const,
  );
  return (
    <>
      {[["Your roles", roleRows] as const, ...groups].map(([title, rows]) => (
        <section key={title} hidden={rows.length === 0}>
          <h3>{title}</h3>
          <ul class="choices moves" aria-label={title}>
            {rows}
          </ul>
        </section>
      ))}
      {subject && (
        <Dialog title="Who gets it?" onClose={() => setSubject(undefined)}>
          <bdi>{subject.title}</bdi>
          {!subject.follows && <Button label="It stays with me" onClick={() => void choose("keep")} />}
          <Choose usual={colleagues.filter(([peer]) => !subject.role || mayHold(subject.role, peer))} onChosen={choose} />
        </Dialog>
      )}
    </>
  );
}
