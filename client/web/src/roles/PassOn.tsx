// Passing the pages that are not done on to a role's next holder.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Message, Person, Role } from "../device/api";
import { explain } from "../errors";
import { ask, askOverview, refresh, useLoaded, usePerson } from "../session";
import { count, peerName, preview, senderName } from "../text";
import { useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { forwardFailure, isFor, leftOver, mayFollow, passable, staying } from "./handover";

const SENDING_MS = 10_000;
const LOOK_MS = 200;

interface Attempt {
  page: Message;
  holder: Person;
  /** Of the message that forwards it, unless the device refused to make one. */
  id?: string;
  problem: string;
}

// For each role, the latest that were passed on. They outlive the dialog, which closes when the role changes hands.
const attempts = new Map<string, Attempt[]>();

export const forgetAttempts = (role: Role): void => void attempts.delete(role.chat);

async function passOn(role: Role, pages: Message[], holder: Person): Promise<void> {
  const attempt = (page: Message): Promise<Attempt> =>
    ask("forward", { key: page.key, to: holder.person, hand_over: true }).then(
      ({ message }) => ({ page, holder, id: message.id, problem: "" }),
      (error: unknown) => ({ page, holder, problem: explain(error) }),
    );
  attempts.set(role.chat, [...(attempts.get(role.chat) ?? []), ...(await Promise.all(pages.map(attempt)))]);
  refresh();
}

async function untilSent(role: Role): Promise<void> {
  const end = performance.now() + SENDING_MS;
  for (const { id } of attempts.get(role.chat) ?? []) {
    while (id && performance.now() < end && (await ask("message", { id })).message.state === "waiting")
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/** A forward is void once its page has followed the role, so such pages go first. The others go only if `passRole` succeeds. */
export async function handOver(role: Role, pages: Message[], holder: Person, passRole: () => Promise<unknown>): Promise<void> {
  const early = pages.filter((page) => mayFollow(page, role));
  const rest = pages.filter((page) => !early.includes(page));
  if (early.length > 0) {
    await ask("role", { role: role.chat }); // Without a network, this fails before anything is queued.
    await passOn(role, early, holder);
    await untilSent(role);
  }
  await passRole();
  await passOn(role, rest, holder);
}

/** The cluster can refuse a forward after the device has queued it. */
async function followUp(attempt: Attempt): Promise<Attempt> {
  const sent = attempt.id && (await ask("message", { id: attempt.id }).catch(() => undefined));
  return sent ? { ...attempt, problem: forwardFailure(sent.message, attempt.holder.person) } : attempt;
}

function Excerpt({ page }: { page: Message }): VNode {
  return (
    <span class="excerpt">
      <bdi>{preview(page)}</bdi> <bdi class="detail">({senderName(page)})</bdi>
    </span>
  );
}

/** Returns the chosen pages and their checkboxes. At first, those for the role are chosen that `role.holder` lacks. */
export function usePageChoice(role: Pick<Role, "chat" | "holder">): [Message[], VNode | false] {
  const offered = useLoaded(askOverview, []).value?.pages ?? [];
  const fixed = offered.filter(({ work }) => work.hand_over && work.hand_over !== "forward");
  const [changed, setChanged] = useState<Record<number, boolean>>({});
  const usual = leftOver(offered, role);
  const pages = passable(offered).sort((one, other) => Number(isFor(other, role)) - Number(isFor(one, role)));
  const chosen = pages.filter((page) => changed[page.key] ?? usual.includes(page));
  const unticked = staying(offered, chosen).length;
  const boxes = pages.length + fixed.length > 0 && (
    <fieldset class="pages">
      <legend>Unfinished pages to forward</legend>
      {pages.map((page) => (
        <label key={page.key}>
          <input
            type="checkbox"
            checked={chosen.includes(page)}
            onChange={(event) => setChanged({ ...changed, [page.key]: event.currentTarget.checked })}
          />
          <Excerpt page={page} />
        </label>
      ))}
      <div role="status">
        {unticked > 0 && (
          <p class="banner warning">You keep {count(unticked, "unticked page")}. Tick each one that the next holder should get.</p>
        )}
      </div>
      {fixed.map((page) => (
        <p key={page.key}>
          <b>{page.work.hand_over !== "confirm" && isFor(page, role) ? "Goes with the role:" : "Stays with you until you answer it:"}</b>
          <Excerpt page={page} />
        </p>
      ))}
    </fieldset>
  );
  return [chosen, boxes];
}

function Offer({ role, holder, onClose }: { role: Role; holder: Person; onClose: () => void }): VNode {
  const [chosen, boxes] = usePageChoice(role);
  const action = useAction();
  function send(): void {
    if (chosen.length > 0) action.run(() => (forgetAttempts(role), passOn(role, chosen, holder).then(onClose)));
  }
  return (
    <Dialog title={peerName(role)} onClose={onClose}>
      <button type="button" class="button primary" aria-disabled={chosen.length === 0} onClick={send}>
        <span>
          Forward {count(chosen.length, "page")} to <bdi>{peerName(usePerson(holder))}</bdi>
        </span>
      </button>
      {boxes}
    </Dialog>
  );
}

/** For a role that is no longer the user's: what was passed on, what failed, and an offer for the rest. */
export function OpenPages({ role }: { role: Role }): VNode {
  const [offering, setOffering] = useState(false);
  const { value: [lists, tried] = [undefined, []] } = useLoaded(
    () => Promise.all([askOverview(), Promise.all((attempts.get(role.chat) ?? []).map(followUp))]),
    [],
  );
  const left = leftOver(lists?.pages, role);
  const others = staying(lists?.pages, left).length;
  const failed = tried.filter(({ problem }) => problem);
  return (
    <>
      {tried.length > failed.length && (
        <p role="status">You forwarded {count(tried.length - failed.length, "page")}. Each stays yours until it is taken.</p>
      )}
      {failed.map(({ page, problem }) => (
        <p key={page.key} class="problem" role="alert">
          <b>Not forwarded. Call the new holder.</b> <Excerpt page={page} /> {problem}
        </p>
      ))}
      {others > 0 && (
        <p role="status">
          <b>You still have {count(others, "other unfinished page")}.</b>
        </p>
      )}
      {left.length + others > 0 && role.holder && (
        <button type="button" class="button" aria-haspopup="dialog" onClick={() => setOffering(true)}>
          {left.length > 0 ? `Forward ${count(left.length, "open page")}` : "Choose pages to forward"}
        </button>
      )}
      {offering && role.holder && <Offer role={role} holder={role.holder} onClose={() => setOffering(false)} />}
    </>
  );
}
