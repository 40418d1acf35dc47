// The user's roles above the conversation list: which are theirs, taking one, and handing one over.
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Message, Person, Reachability, Role } from "../device/api";
import { explain } from "../errors";
import { ask, refresh, useLoaded, usePerson } from "../session";
import { ending, now, peerName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Icon, IconButton } from "../ui/Icon";
import { Identity } from "../ui/Identity";
import { Until, untilOf } from "../ui/Until";
import type { OwnRoles } from "./held";
import { Holder, useHolding } from "./Holder";
import { dismissEnded } from "./own";
import { forgetAttempts, handOver, OpenPages, usePageChoice } from "./PassOn";
import { checkObstacle, ReachTags, useReach } from "./reach";

const HOUR_MS = 3_600_000;
const CANDIDATES_SHOWN = 8;
const DOUBLE_TAP_MS = 500;

/** The cluster has the same rule, but the request names the end so that it is the one that was shown. */
const usualEnd = ({ until = 0 }: Role): number => (until > now() && until <= now() + 24 * HOUR_MS ? until : now() + 12 * HOUR_MS);

interface Change {
  /** False at first: a button may have appeared under the finger that opened the dialog. */
  ready: boolean;
  endOf: (role: Role) => number;
  /** Without `holder`, the user takes it. A holder who cannot be reached needs a confirmation. */
  apply: (role: Role, holder?: Person) => void;
}

interface Question {
  role: Role;
  holder: Person;
  obstacle: string;
}

/** The safe choice comes first. A second tap on the button that opened this must not confirm. */
function Unreachable({ question, onBack, onConfirm }: { question: Question; onBack: () => void; onConfirm: () => void }): VNode {
  const ready = useReady();
  return (
    <Dialog title="Hand over anyway?" onClose={onBack}>
      <p class="banner warning">
        <span>
          <bdi>{peerName(usePerson(question.holder))}</bdi> {question.obstacle}. Pages for <bdi>{peerName(question.role)}</bdi> may go
          unanswered. Call them before you leave.
        </span>
      </p>
      <button type="button" class="button primary" onClick={onBack}>
        Keep the role
      </button>
      <button type="button" class="button" aria-disabled={!ready} onClick={() => ready && onConfirm()}>
        Hand over anyway
      </button>
    </Dialog>
  );
}

function useReady(): boolean {
  const [ready, setReady] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setReady(true), DOUBLE_TAP_MS);
    return () => clearTimeout(timer);
  }, []);
  return ready;
}

function ChangeDialog({
  title,
  pages = [],
  onClose,
  children,
}: {
  title: string;
  /** They are forwarded to the next holder. */
  pages?: Message[];
  onClose: () => void;
  children: (change: Change) => ComponentChildren;
}): VNode {
  const field = useRef<HTMLInputElement>(null);
  const [chosen, setChosen] = useState(0);
  const [question, setQuestion] = useState<Question>();
  const action = useAction();
  const ready = useReady();
  async function change(role: Role, holder?: Person): Promise<void> {
    setQuestion(undefined);
    forgetAttempts(role);
    const until = untilOf(field.current) ?? usualEnd(role);
    const pass = (): Promise<Role> =>
      ask("role", { role: role.chat, until, ...(holder ? { holder: holder.person } : { take: true }) }).finally(refresh);
    await (holder ? handOver(role, pages, holder, pass) : pass());
    onClose();
  }
  const apply: Change["apply"] = (role, holder) =>
    action.run(async () => {
      if (!ready) return;
      const obstacle = holder && (await checkObstacle(holder.person));
      if (obstacle) setQuestion({ role, holder, obstacle });
      else await change(role, holder);
    });
  return (
    <Dialog title={title} onClose={onClose}>
      <Problem text={action.problem} />
      {children({ ready, endOf: (role) => chosen || usualEnd(role), apply })}
      <Until
        label="Until a different time (optional)"
        field={field}
        onInput={() => setChosen(new Date(field.current?.value ?? "").getTime())}
      />
      {question && (
        <Unreachable
          question={question}
          onBack={() => setQuestion(undefined)}
          onConfirm={() => action.run(() => change(question.role, question.holder))}
        />
      )}
    </Dialog>
  );
}

function Take({ roles, onClose }: { roles: Role[]; onClose: () => void }): VNode {
  return (
    <ChangeDialog title="Take a role" onClose={onClose}>
      {({ ready, endOf, apply }) => (
        <>
          <p class="hint">You get its new messages and any open STAT. Its holder is told.</p>
          <ul class="choices">
            {roles.map((role) => (
              <li key={role.chat}>
                <span class="lines">
                  <b>
                    <bdi>{peerName(role)}</bdi>
                  </b>
                  <span class="detail">
                    <Holder role={role} />
                  </span>
                </span>
                <button type="button" class="button primary" aria-disabled={!ready} onClick={() => apply(role)}>
                  <span>
                    Take <span class="reader-only">{peerName(role)}</span> until {ending(endOf(role))}
                  </span>
                </button>
              </li>
            ))}
          </ul>
        </>
      )}
    </ChangeDialog>
  );
}

interface CandidateProps {
  person: Person;
  reach?: Reachability;
  ready: boolean;
  onChosen: () => void;
}

function Candidate({ person, reach, ready, onChosen }: CandidateProps): VNode {
  const peer = usePerson(person);
  return (
    <li>
      <span class="lines">
        <b>
          <bdi>{peerName(peer)}</bdi> <ReachTags reach={reach} />
        </b>
        <span class="detail">
          <Identity peer={peer} />
        </span>
      </span>
      <button type="button" class="button primary" aria-label={`Hand over to ${peerName(peer)}`} aria-disabled={!ready} onClick={onChosen}>
        Hand over
      </button>
    </li>
  );
}

function HandOver({ role, onClose }: { role: Role; onClose: () => void }): VNode {
  const { value, error } = useLoaded(
    () => ask("role", { role: role.chat }),
    [],
    ({ event }) => event === "names" || event === "state",
  );
  const [text, setText] = useState("");
  const all = value?.candidates ?? [];
  const isNext = ({ person }: Person): number => Number(person === value?.next?.person);
  const found = all
    .filter(({ person, name = "" }) => `${name} ${person}`.toLowerCase().includes(text))
    .sort((one, other) => isNext(other) - isNext(one))
    .slice(0, CANDIDATES_SHOWN);
  const reachOf = useReach(found.map(({ person }) => person));
  const [pages, boxes] = usePageChoice({ chat: role.chat });
  return (
    <ChangeDialog title={`Hand over ${peerName(role)}`} pages={pages} onClose={onClose}>
      {({ ready, endOf, apply }) => (
        <>
          <p class="hint">
            They hold it <b>until {ending(endOf(role))}</b>, and get any open STAT. Your other pages stay yours until they take them.
            {endOf(role) < (role.until ?? 0) && " Then it is yours again."}
          </p>
          <Problem text={error ? explain(error) : ""} />
          {boxes}
          {value && all.length === 0 && <p>Nobody else may hold it. Ask your administrator.</p>}
          {all.length > CANDIDATES_SHOWN && (
            <input
              type="search"
              dir="auto"
              aria-label="Search by name"
              placeholder={`Search ${all.length} people`}
              autocomplete="off"
              onInput={(event) => setText(event.currentTarget.value.trim().toLowerCase())}
            />
          )}
          <ul class="choices">
            {found.map((person) => (
              <Candidate
                key={person.person}
                person={person}
                reach={reachOf(person.person)}
                ready={ready}
                onChosen={() => apply(role, person)}
              />
            ))}
          </ul>
        </>
      )}
    </ChangeDialog>
  );
}

export function Yours({ role }: { role: Role }): VNode {
  return (
    <>
      <b>
        <bdi>{peerName(role)}</bdi>
      </b>{" "}
      is yours{role.until && ` until ${ending(role.until)}`}.
    </>
  );
}

/** `warning` is for somebody who is off duty, or about to be. */
export function HeldRole({ role, warning }: { role: Role; warning?: string }): VNode {
  const [handing, setHanding] = useState(false);
  return (
    <div class={`banner holding ${warning ? "warning" : "calm"}`}>
      <div role="status">
        <Yours role={role} /> {warning}
      </div>
      <button
        type="button"
        class="button"
        aria-label={`Hand over ${peerName(role)}`}
        aria-haspopup="dialog"
        onClick={() => setHanding(true)}
      >
        Hand over
      </button>
      {handing && <HandOver role={role} onClose={() => setHanding(false)} />}
    </div>
  );
}

/** A former holder is not told of later changes, so this keeps asking who holds it. */
function EndedRole({ role }: { role: Role }): VNode {
  const holding = useHolding(role.chat);
  const present = typeof holding === "object" && !holding.mine ? holding : undefined;
  return (
    <div class={`banner ended${present && !present.holder ? " warning" : ""}`}>
      <div role="status">
        <b>
          <bdi>{peerName(role)}</bdi>
        </b>{" "}
        is no longer yours.{" "}
        {present && (
          <>
            {present.holder && "Now: "}
            <Holder role={present} />.
          </>
        )}
      </div>
      <IconButton name="close" label={`Dismiss the end of ${peerName(role)}`} onClick={() => (forgetAttempts(role), dismissEnded(role))} />
      <OpenPages role={present ?? role} />
    </div>
  );
}

/** It is not one of the Banners, which would hide it behind any other. */
export function RoleBar({ own: { held, others, ended }, offDuty }: { own: OwnRoles; offDuty?: boolean }): VNode | null {
  const [taking, setTaking] = useState(false);
  if (held.length + others.length + ended.length === 0 && !taking) return null;
  return (
    <section class="role-bar" aria-label="Your roles">
      {held.map((role) => (
        <HeldRole key={role.chat} role={role} warning={offDuty ? "Its messages come to you even off duty." : undefined} />
      ))}
      {ended.map((role) => (
        <EndedRole key={role.chat} role={role} />
      ))}
      {others.length > 0 && (
        <button type="button" class="banner take" aria-haspopup="dialog" onClick={() => (refresh(), setTaking(true))}>
          <Icon name="role" />
          Take a role
        </button>
      )}
      {taking && <Take roles={others} onClose={() => setTaking(false)} />}
    </section>
  );
}
