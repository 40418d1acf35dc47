// "Off duty, covered by ...": setting it, and showing it to those who write.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { formatAddress, formatChat, parseAddress, teamChat, userChat } from "../address";
import type { Peer, Profile, Role } from "../device/api";
import { HeldRole } from "../roles/OwnRoles";
import { ask, refresh, useLoaded } from "../session";
import { moment, now, peerName } from "../text";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Identity } from "../ui/Identity";
import { Row } from "../ui/Row";
import { Until, untilOf } from "../ui/Until";
import type { Open } from "../view";

const RECHECK_MS = 15_000;
const END_CHECK_MS = 2000;

const coverOf = ({ cover, cover_name }: Profile): Peer | undefined =>
  cover ? { chat: formatChat(parseAddress(cover)), name: cover_name } : undefined;

function OffDuty({ profile }: { profile: Profile }): VNode {
  const cover = coverOf(profile);
  return (
    <>
      off duty
      <span class="extra">
        {profile.off_duty_until && ` until ${moment(profile.off_duty_until)}`},{" "}
        {cover ? (
          <>
            covered by <bdi>{peerName(cover)}</bdi>
          </>
        ) : (
          "with no cover named"
        )}
      </span>
      .
    </>
  );
}

/** Stands above the composer. It asks the cluster when the conversation opens, and while it is on screen. */
export function PeerOffDuty({ peer, open }: { peer: Peer; open: Open }): VNode | null {
  const [round, setRound] = useState(0);
  const { value } = useLoaded(
    () => ask("profile", { user: parseAddress(peer.chat).name }),
    [round],
    ({ event }) => event === "names" || event === "state",
  );
  useEffect(() => {
    const recheck = (): void => setRound((last) => (document.hidden ? last : last + 1));
    const timer = setInterval(recheck, RECHECK_MS);
    document.addEventListener("focusin", recheck);
    return () => {
      clearInterval(timer);
      document.removeEventListener("focusin", recheck);
    };
  }, []);
  if (!value?.off_duty) return null;
  const cover = coverOf(value);
  return (
    <div class="banner warning duty" role="status" data-brief={`${peerName(peer)} is off duty`}>
      <div>
        <bdi>{peerName(peer)}</bdi> is <OffDuty profile={value} />
      </div>
      {cover && (
        <button type="button" class="button" onClick={() => open(cover)}>
          Write to cover
        </button>
      )}
    </div>
  );
}

export function OwnOffDuty({ profile }: { profile: Profile }): VNode {
  const action = useAction();
  const until = profile.off_duty_until ?? Infinity;
  useEffect(() => {
    const timer = setInterval(() => now() >= until && refresh(), END_CHECK_MS);
    return () => clearInterval(timer);
  }, [until]);
  return (
    <div class="banner calm duty" data-brief="You are off duty">
      <div>
        You are <OffDuty profile={profile} />
      </div>
      <button type="button" class="button" onClick={() => action.run(() => ask("duty", { off_duty: false }))}>
        Go on duty
      </button>
      <Problem text={action.problem} />
    </div>
  );
}

export function GoOffDuty(props: { user: string; held: Role[]; until?: number; onDone: () => void; onClose: () => void }): VNode {
  const { user, held, until, onDone, onClose } = props;
  const end = useRef<HTMLInputElement>(null);
  const [text, setText] = useState("");
  const action = useAction();
  const { value } = useLoaded(
    () => ask("directory", { text, count: 5 }),
    [text],
    ({ event }) => event === "state",
  );
  const choose = (cover: string): void =>
    action.run(async () => ask("duty", { off_duty: true, cover, until: untilOf(end.current) }).then(onDone));
  const people = value?.people.filter((person) => person.user !== user && person.reachable) ?? [];
  const peers: (Peer & { similar?: boolean })[] = [
    ...people.map((person) => ({ ...person, chat: userChat(person.user) })),
    ...(value?.teams ?? []).map(({ team, name }) => ({ chat: teamChat(team), name })),
  ];
  return (
    <Dialog title="Who covers for you?" onClose={onClose}>
      {held.map((role) => (
        <HeldRole key={role.chat} role={role} warning="Going off duty does not end that, and your cover does not get its messages." />
      ))}
      <p class="hint">
        Colleagues see this before they write to you. <b>Urgent and STAT messages still ring.</b> Routine ones arrive silently, unless they
        are for a role that you hold or a page that is yours.
      </p>
      <Until label="Off duty until (optional)" field={end} initial={until} />
      <input
        type="search"
        dir="auto"
        aria-label="Search for a cover"
        placeholder="Name, job or team"
        autocomplete="off"
        maxlength={60}
        onInput={(event) => setText(event.currentTarget.value.trim())}
      />
      <Problem text={action.problem} />
      <ul class="rows">
        {peers.map((peer) => (
          <Row key={peer.chat} peer={peer} onClick={() => choose(formatAddress(parseAddress(peer.chat)))}>
            {parseAddress(peer.chat).kind === "team" ? "Team" : <Identity peer={peer} />}
            {peer.similar && <span class="tag">Similar spelling</span>}
            {peer.off_duty && <span class="tag">Off duty</span>}
          </Row>
        ))}
      </ul>
      {value && text && peers.length === 0 && <p role="status">Nothing found.</p>}
      <button type="button" class="button" onClick={() => choose("")}>
        Use my usual cover
      </button>
    </Dialog>
  );
}
