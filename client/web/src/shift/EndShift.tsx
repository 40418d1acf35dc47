// End my shift: one sheet that hands over roles and pages, goes off duty and, on a shared device, signs out.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Directory, Peer, Role, State } from "../device/api";
import { Choose } from "../page/Choose";
import { commitFinishes } from "../page/finishing";
import { addressOf, type Choices, colleaguesAmong, likelySuccessor, planOf, rolesOf, type Target } from "../roles/handover";
import type { OwnRoles } from "../roles/held";
import { obstacleOf, useReach } from "../roles/reach";
import { ask, askOverview, refresh, useLoaded } from "../session";
import { count, ending, now, peerName, personName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Button } from "../ui/Button";
import { Dialog } from "../ui/Dialog";
import { Row } from "../ui/Row";
import { Until, untilOf } from "../ui/Until";
import { handOver } from "./leave";
import { Moves, personOf } from "./Moves";
import { SignOut } from "./SignOut";

const BREAK_MS = 45 * 60_000;
const DOUBLE_TAP_MS = 500;
const ABSENCES = { over: "My shift is over", break: "For 45 minutes", until: "Until a set time", none: "I stay on duty" };

/** False for a moment after `subject` changes, because a button may have appeared under a finger. */
export function useReady(subject: string): boolean {
  const [ready, setReady] = useState<string>();
  useEffect(() => {
    const timer = setTimeout(setReady, DOUBLE_TAP_MS, subject);
    return () => clearTimeout(timer);
  }, [subject]);
  return ready === subject;
}

/** `about` is the roles' chats. Without a connection, little is known, and what was known `earlier` of a role stays. */
async function askAround(about: string[], { title, department }: State, earlier: Role[]): Promise<[string, Role[], Peer[], Directory[]]> {
  const roles = about.map((role) => ask("role", { role }).catch(() => earlier.filter(({ chat }) => chat === role)));
  const covers = ask("steps", {}).catch(() => ({ steps: [] }));
  const found = ["", [title, department].join(" ").trim()].map((text) => ask("directory", { text, count: 50 }).catch(() => []));
  return [about.join(), (await Promise.all(roles)).flat(), (await covers).steps, (await Promise.all(found)).flat()];
}

export function EndShift({ state, own, onClose }: { state: State; own: OwnRoles; onClose: () => void }): VNode {
  useEffect(commitFinishes, []);
  const [absence, setAbsence] = useState<keyof typeof ABSENCES>("over");
  const [picked, setPicked] = useState<Target | "ask">();
  const [single, setSingle] = useState<Choices["single"]>({});
  const [tries, setTries] = useState(0);
  const [signingOut, setSigningOut] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const action = useAction();

  const { value: [overview, drafts] = [] } = useLoaded(() => Promise.all([askOverview(), ask("drafts", {})]), []);
  const pages = overview?.pages.filter(({ work }) => work.open) ?? [];
  const chats = [...new Set([...own.held.map(({ chat }) => chat), ...rolesOf(pages)])];
  const { value: [asked, roles = [], covers = [], found = []] = [] } = useLoaded(
    (): ReturnType<typeof askAround> => askAround(chats, state, roles),
    [chats.join(), state.online, tries],
    ({ event }) => event === "names",
  );
  const colleagues = colleaguesAmong(found, state, roles);
  const held = own.held.map((role) => roles.find(({ chat }) => chat === role.chat) ?? role).filter(({ mine }) => mine);
  const isBreak = absence === "break" || absence === "until";
  const loaded = overview !== undefined && asked === chats.join();
  const likely = loaded ? likelySuccessor(state.user, isBreak ? [] : roles, covers) : undefined;
  const successor = picked === "ask" ? undefined : (picked ?? likely);
  const cover = typeof successor === "object" ? successor : undefined;
  const plan = planOf(held, pages, { successor, absence: isBreak ? "break" : absence, single });
  const given = [...plan.roles, ...plan.pages].flatMap(({ to }) => to ?? []);
  const receivers = [...new Map(given.map((peer) => [peer.chat, peer])).values()];
  const reachOf = useReach(receivers.map(addressOf), tries);
  const troubled = receivers.map((peer) => ({ peer, reach: reachOf(addressOf(peer)) })).filter(({ reach }) => obstacleOf(reach));

  const signsOut = state.until !== undefined && absence === "over";
  const acts = given.length > 0 || plan.pages.some(({ how }) => how === "finish");
  const kept = plan.pages.filter(({ how }) => how === "keep" || how === "blocked").length;
  const keeps = [...plan.roles.filter(({ to }) => !to).map(({ role }) => peerName(role)), ...(kept > 0 ? [count(kept, "page")] : [])];
  const mustAsk = !successor && (picked === "ask" || (keeps.length > 0 && !(acts && absence === "none")));
  let label = acts || absence === "none" ? `Hand over${troubled.length > 0 ? " anyway" : ""}` : "Go off duty";
  if (signsOut) label = acts || cover ? `${label} and sign out` : "Sign out now";
  const ready = useReady(`${label} ${cover?.chat}`) && loaded && !action.busy && (acts || absence !== "none");

  const choose = (id: string | number, to?: Target): void => setSingle({ ...single, [id]: to });
  const leave = (): void => (signsOut ? setSigningOut(true) : onClose());
  async function confirm(): Promise<void> {
    if (signsOut && !acts && !cover) return leave();
    const until = absence === "break" ? now() + BREAK_MS : untilOf(field.current);
    if (absence === "until" && !(until && until > now())) throw new Error("The time must be in the future");
    setPicked(successor); // Once a role has gone, somebody else may look likely.
    // Without a connection, this fails before anything is queued.
    const fresh = await ask("reach", { users: [state.user, ...receivers.map(addressOf)] }).catch(() => undefined);
    if (!fresh) throw new Error("There is no connection, so nothing has changed. Try again when you have a signal");
    const news = fresh.people.slice(1).find((each) => each.warning !== "unknown" && obstacleOf(each) && !obstacleOf(reachOf(each.person)));
    if (news) throw new Error(`${personName(news)} ${obstacleOf(news)}. Nothing has changed yet`);
    await handOver(plan, until);
    if (absence !== "none") await ask("duty", { off_duty: true, cover: cover ? addressOf(cover) : "", until });
    leave();
  }
  const run = (): void => action.run(() => confirm().finally(() => (setTries(tries + 1), refresh())));

  const unsent = (drafts?.chats.length ?? 0) + (drafts?.pages?.length ?? 0);
  return (
    <Dialog title="End my shift" onClose={onClose}>
      <fieldset class="absence" aria-label="For how long">
        {Object.entries(ABSENCES).map(([name, words]) => (
          <label key={name} class="tick-box">
            <input type="radio" name="absence" checked={name === absence} onChange={() => setAbsence(name as typeof absence)} />
            {words}
          </label>
        ))}
      </fieldset>
      {absence === "until" && <Until label="Back at" field={field} initial={state.off_duty_until} />}
      <section class="successor">
        <h3>Who takes over?</h3>
        {successor && (
          <ul>
            <Row peer={cover ?? { chat: "@", name: "Nobody" }} marks={<u>Change</u>} onClick={() => setPicked("ask")}>
              {cover?.why}
            </Row>
          </ul>
        )}
        {!successor && loaded && <Choose withTeams usual={colleagues} onChosen={(peer) => personOf(peer).then(setPicked)} />}
        {mustAsk && loaded && <Button kind="quiet" label="Nobody takes over" onClick={() => setPicked("keep")} />}
      </section>
      {troubled.map(({ peer, reach }) => (
        <p key={peer.chat} class={`banner ${reach?.warning ? "warning" : "calm"}`} role="alert">
          {peerName(peer)} {obstacleOf(reach)}. {reach?.warning ? "Call them before you leave." : "Ask them to tap Go on duty first."}
        </p>
      ))}
      <p class="banner calm" role="status" hidden={keeps.length === 0 || mustAsk || absence === "none"}>
        You keep {keeps.join(" and ")}. Colleagues may be left waiting.
      </p>
      {overview?.replaying && <p role="status">Your recent messages are still loading, so pages may be missing here.</p>}
      <Moves {...plan} colleagues={colleagues} asks={mustAsk} lends={isBreak} onChosen={choose} />
      <p class="hint" role="status">
        {absence === "break" && `You are back on duty at ${ending(now() + BREAK_MS)}. `}
        {isBreak && "Pages stay with whoever takes them."}
        {absence === "over" && !signsOut && "While you are off duty, urgent pages and STATs still ring."}
        {signsOut && `Signing out erases your messages${unsent > 0 ? ` and ${count(unsent, "unsent draft")}` : ""} from this phone. `}
        {signsOut && !state.online && "Until it has a signal again, colleagues cannot tell that you have left."}
      </p>
      <div class="last-step">
        <Problem text={action.problem} />
        {!mustAsk && <Button kind="primary" label={action.busy ? "One moment…" : label} waits={!ready} onClick={run} />}
        {signsOut && (mustAsk || acts || cover) && <Button kind="quiet" label="Only sign out" waits={action.busy} onClick={leave} />}
      </div>
      {signingOut && <SignOut state={state} locked={false} onClose={onClose} />}
    </Dialog>
  );
}
