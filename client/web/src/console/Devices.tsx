// A user's devices and links: their state, enrolment, replacement, lock, unlock, release and wipe.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { EndSession } from "../shift/EndSession";
import { count, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { attempt, EXIT_TEMPORARY, post, run, useVerb } from "./api";
import { Button, type Health, Loaded, Table, Tag, when } from "./parts";
import { QrCode } from "./QrCode";
import { Warnings, warningsOf } from "./Warnings";

const PUSH = {
  on: ["good", "On"],
  off: ["urgent", "Not set up"],
  denied: ["stat", "Blocked on the device"],
  gone: ["stat", "Expired: open the app"],
  refused: ["stat", "Refused by the push service"],
  unreachable: ["stat", "Push service failing"],
} satisfies Record<string, [Health, string]>;

export type Lanes = Record<"stat" | "urgent" | "routine", number>;

interface Device {
  device: string;
  /** False for an integration's device. */
  keys: boolean;
  attached: boolean | null;
  locked: boolean;
  wiped: boolean;
  held?: boolean;
  share_lost?: boolean;
  push?: keyof typeof PUSH;
  push_http_status?: number | null;
  in_effect: boolean | null;
  confirmed_ms: number | null;
  created_ms: number;
  subscribed: boolean;
  seen_ms: number;
  /** The router has restarted since, and knows the time only to an hour. */
  seen_approximate?: boolean;
  /** When a shared device's shift ends. */
  until_ms?: number;
  pending: Lanes;
  /** Null for an integration, and for a client older than 0.6.0. */
  release?: string | null;
  outdated?: boolean;
}

function lastSeen({ attached, subscribed, created_ms, seen_ms, seen_approximate }: Device): string {
  if (attached) return "Now";
  // A device counts as seen when it collects messages, which a new one or a hospital system may never have done.
  if (seen_approximate && !subscribed && seen_ms === created_ms) return "Not known";
  return when(seen_ms, "short") + (seen_approximate ? ", or up to an hour later" : "");
}

interface Invitation {
  link: string;
  web_link: string | null;
  expires_ms: number;
  modules: string;
  replaces?: string;
}

export const Queued = ({ stat, urgent, routine }: Lanes): VNode => (
  <>
    {stat + urgent + routine} {stat > 0 && <Tag health="stat" text={`${stat} STAT`} />}
  </>
);

function state({ wiped, locked, held, share_lost, in_effect, confirmed_ms, attached }: Device): VNode {
  if (wiped) return <Tag health="stat" text="Wiped" />;
  if (locked && !in_effect) return <Tag health="urgent" text="Lock pending" />;
  if (locked) return <Tag health="urgent" text={`Locked, ${confirmed_ms ? "" : "not yet "}confirmed by the device`} />;
  if (held) return <Tag health="stat" text="Held after a restore" />;
  if (share_lost) return <Tag health="stat" text="Not usable: key share lost" />;
  if (attached) return <Tag health="good" text="Connected" />;
  return <Tag health="plain" text={attached === null ? "Unknown" : "Offline"} />;
}

function release({ release: name, outdated }: Device): VNode | string {
  return outdated ? <Tag health="urgent" text={`${name ?? "Before 0.6.0"}: needs an update`} /> : (name ?? "");
}

function pushState({ keys, locked, held, push = "off", push_http_status }: Device): VNode | string {
  if (!keys) return "";
  if (locked || held) return <Tag health="plain" text="Stopped" />;
  const [health, text] = PUSH[push];
  return <Tag health={health} text={push_http_status ? `${text} (HTTP ${push_http_status})` : text} />;
}

interface EnrolmentProps {
  user: string;
  invitation: Invitation;
  devices: Device[];
  lock: (device: string) => Promise<unknown>;
  onClose: () => void;
}

/** Shows a link. A replaced device is not locked unasked, because it may be the only one that still rings. */
function Enrolment({ user, invitation, devices, lock, onClose }: EnrolmentProps): VNode {
  const { replaces, web_link, link } = invitation;
  const old = devices.find(({ device }) => device === replaces);
  const lost = !replaces && devices.find(({ locked }) => locked);
  const action = useAction();
  return (
    <Dialog title={replaces ? `Replace ${user}/${replaces}` : `Enrol a device for ${user}`} onClose={onClose}>
      {lost && (
        <p class="banner warning">
          This adds a device. If it replaces {lost.device}, close this and choose Replace, or messages that wait for {lost.device} will not
          reach the new one.
        </p>
      )}
      <QrCode modules={invitation.modules} />
      <p>
        {web_link ? "Scan this with the new phone's camera." : "Pass the link to wardpost enrol."} It works once, until{" "}
        {when(invitation.expires_ms)}. Anyone who has it can register a device as {user}.
      </p>
      {replaces && (
        <p>
          Using it removes {replaces}. Waiting messages are sent again or shown as notices; those already on {replaces} do not move.
        </p>
      )}
      {old && !old.locked && <Button label="Old device lost? Lock it now" onClick={() => action.run(() => lock(old.device))} />}
      {old?.locked && <p role="status">The old device is locked.</p>}
      <Problem text={action.problem} />
      <label>
        Link
        <input readOnly value={web_link ?? link} onFocus={(event) => event.currentTarget.select()} />
      </label>
    </Dialog>
  );
}

export function Release({ name, label = "Release", done }: { name: string; label?: string; done: () => void }): VNode {
  return (
    <Confirm label={label} title={`Release ${name}?`} verb="Release device" act={() => run("device release", [name]).then(done)}>
      <p>The restore may have undone a lock or wipe, so this device receives nothing. Release it only if its owner still has it.</p>
    </Confirm>
  );
}

interface DevicesProps {
  user: string;
  /** Called when the list of people may be out of date. */
  changed: () => void;
  printCard: (replaced?: string) => void;
}

export function Devices({ user, changed, printCard }: DevicesProps): VNode {
  const list = useVerb<{ devices: Device[]; links?: number; barred_ms?: number }>("device list", [user], { everyMs: 2000 });
  const links = list.data?.links ?? 0;
  const [invitation, setInvitation] = useState<Invitation>();
  const [wiping, setWiping] = useState<{ done: boolean; text: string }>();
  const action = useAction();
  const summary = JSON.stringify(list.data?.devices.map(({ locked, held, share_lost }) => [locked, held, share_lost]));
  useEffect(() => void (list.data && changed()), [summary]);

  const [warnings, setWarnings] = useState<string[]>([]);
  const change = (verb: string, device: string): Promise<void> =>
    run(verb, [`${user}/${device}`])
      .then(warningsOf)
      .then(setWarnings)
      .then(list.reload);
  async function enrol(device?: string): Promise<void> {
    const [made] = (await run<Omit<Invitation, "modules">>("enrol", [user], device ? { replace: true, device } : {})).output;
    if (made) setInvitation({ ...made, modules: await post("qr", made.web_link ?? made.link) });
  }
  /** A wipe may wait for a second administrator or a router. Repeating it reports its progress. */
  async function wipe(name: string): Promise<void> {
    const result = await attempt("device wipe", [name], { timeout: "10" });
    const { status, message } = result;
    setWarnings(warningsOf(result));
    if (status && status !== EXIT_TEMPORARY) throw new Error(message);
    setWiping({ done: !status, text: status ? message : `${name} is wiped` });
    list.reload();
  }
  function actions({ device, keys, locked, held, wiped, created_ms, until_ms }: Device): VNode {
    const name = `${user}/${device}`;
    const replaceable = keys && !until_ms;
    const toggle = (): void => action.run(() => change(locked ? "device unlock" : "device lock", device));
    return (
      <div class="tools">
        {until_ms && !locked && (
          <EndSession
            which={`${name}, since ${when(created_ms)}`}
            end={(missing) => change(missing ? "device lock" : "device end-session", device)}
          />
        )}
        {!wiped && (
          <button type="button" class="button" aria-disabled={action.busy} onClick={toggle}>
            {locked ? "Unlock" : "Lock"}
          </button>
        )}
        {replaceable && <Button label="Replace" onClick={() => action.run(() => enrol(device))} />}
        {replaceable && <Button label="Replacement card" onClick={() => printCard(device)} />}
        {held && !locked && <Release name={name} done={list.reload} />}
        <Confirm label="Wipe" title={`Wipe ${name}?`} verb="Wipe permanently" act={() => wipe(name)}>
          <p>
            The messages on this device become permanently unreadable. By default, a second person must request the same wipe within 10
            minutes, and one of you must be an administrator.
          </p>
        </Confirm>
      </div>
    );
  }
  return (
    <>
      <div class="heading">
        <h3>Devices</h3>
        <Button label="Enrol a device" onClick={() => action.run(enrol)} />
        <Button label="Print a card" onClick={() => printCard()} />
      </div>
      <Problem text={action.problem} />
      <Warnings warnings={warnings} />
      {links > 0 && (
        <div class="heading">
          <p>{count(links, "unused link")} can still enrol a device.</p>
          <Confirm
            label="Void links"
            title={`Void the links of ${user}?`}
            verb="Void all links"
            act={() => run("user void-links", [user]).then(list.reload)}
          >
            <p>Their unused links and cards stop working. Enrolled devices are not affected.</p>
          </Confirm>
        </div>
      )}
      {list.data?.barred_ms !== undefined && (
        <div class="heading">
          <p>Barred from single sign-on, if this site uses it, by a lock or wipe at {when(list.data.barred_ms)}.</p>
          <Confirm
            label="Allow sign-in"
            title={`Let ${user} sign in again?`}
            verb="Allow sign-in again"
            act={() => run("user unbar", [user]).then(list.reload)}
          >
            <p>Whoever has their hospital password can then set up a device. First check who is asking, and have the password changed.</p>
          </Confirm>
        </div>
      )}
      {list.data?.devices.some(({ share_lost, locked }) => share_lost && !locked) && (
        <p class="banner warning">
          Ask them to open the app and enter their PIN. If it opens, the device works again. Otherwise replace it.
        </p>
      )}
      {wiping && (
        <p role="status" class={`banner ${wiping.done ? "calm" : "warning"}`}>
          {visible(wiping.text)}.
        </p>
      )}
      <Loaded query={list}>
        {({ devices }) => (
          <Table
            label="Devices"
            rows={devices}
            id={(row) => row.device}
            empty="No devices."
            columns={{
              Device: ({ device, created_ms, until_ms }) =>
                until_ms ? `${device} (shared, from ${when(created_ms)} until ${when(until_ms)})` : device,
              State: state,
              Push: pushState,
              Release: release,
              "Last seen": lastSeen,
              Queued: (row) => <Queued {...row.pending} />,
              Actions: actions,
            }}
          />
        )}
      </Loaded>
      {invitation && (
        <Enrolment
          user={user}
          invitation={invitation}
          devices={list.data?.devices ?? []}
          lock={(device) => change("device lock", device)}
          onClose={() => setInvitation(undefined)}
        />
      )}
    </>
  );
}
