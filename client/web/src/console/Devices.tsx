// A user's devices: enrolment, lock, unlock and wipe.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { attempt, EXIT_TEMPORARY, post, run, useVerb } from "./api";
import { Button, Loaded, Table, Tag, when } from "./parts";

const QUIET_ZONE = 4;

export type Lanes = Record<"stat" | "urgent" | "routine", number>;

interface Device {
  device: string;
  attached: boolean | null;
  locked: boolean;
  wiped: boolean;
  in_effect: boolean | null;
  confirmed_ms: number | null;
  seen_ms: number;
  pending: Lanes;
}

interface Invitation {
  link: string;
  web_link: string | null;
  expires_ms: number;
  modules: string;
}

export const Queued = ({ stat, urgent, routine }: Lanes): VNode => (
  <>
    {stat + urgent + routine} {stat > 0 && <Tag health="stat" text={`${stat} STAT`} />}
  </>
);

function state({ wiped, locked, in_effect, confirmed_ms, attached }: Device): VNode {
  if (wiped) return <Tag health="stat" text="Wiped" />;
  if (locked && !in_effect) return <Tag health="urgent" text="Lock pending" />;
  if (locked) return <Tag health="urgent" text={`Locked, ${confirmed_ms ? "" : "not yet "}confirmed by the device`} />;
  if (attached) return <Tag health="good" text="Connected" />;
  return <Tag health="plain" text={attached === null ? "Unknown" : "Offline"} />;
}

function QrCode({ modules }: { modules: string }): VNode {
  const width = Math.sqrt(modules.length);
  const side = width + 2 * QUIET_ZONE;
  const squares = [...modules].map((dark, i) => (dark === "1" ? `M${i % width} ${Math.floor(i / width)}h1v1h-1z` : ""));
  return (
    <svg class="qr" role="img" aria-label="QR code" viewBox={`${-QUIET_ZONE} ${-QUIET_ZONE} ${side} ${side}`}>
      <path d={squares.join("")} />
    </svg>
  );
}

export function Devices({ user, onCount }: { user: string; onCount: (count: number) => void }): VNode {
  const list = useVerb<{ devices: Device[] }>("device list", [user], { everyMs: 2000 });
  const [invitation, setInvitation] = useState<Invitation>();
  const [wiping, setWiping] = useState<{ done: boolean; text: string }>();
  const action = useAction();
  useEffect(() => void (list.data && onCount(list.data.devices.length)), [list.data?.devices.length]);

  async function enrol(): Promise<void> {
    const [made] = (await run<Omit<Invitation, "modules">>("enrol", [user])).output;
    if (made) setInvitation({ ...made, modules: await post("qr", made.web_link ?? made.link) });
  }
  /** A wipe may wait for a second administrator or a router. Repeating it reports its progress. */
  async function wipe(name: string): Promise<void> {
    const { status, message } = await attempt("device wipe", [name], { timeout: "10" });
    if (status && status !== EXIT_TEMPORARY) throw new Error(message);
    setWiping({ done: !status, text: status ? message : `${name} is wiped` });
    list.reload();
  }
  function actions({ device, locked, wiped }: Device): VNode {
    const name = `${user}/${device}`;
    const toggle = (): void => action.run(() => run(locked ? "device unlock" : "device lock", [name]).then(list.reload));
    return (
      <div class="tools">
        {!wiped && (
          <button type="button" class="button" aria-disabled={action.busy} onClick={toggle}>
            {locked ? "Unlock" : "Lock"}
          </button>
        )}
        <Confirm label="Wipe" title={`Wipe ${name}?`} verb="Wipe permanently" act={() => wipe(name)}>
          <p>
            The messages on this device become permanently unreadable. By default, a second administrator must request the
            same wipe within 10 minutes.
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
      </div>
      <Problem text={action.problem} />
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
              Device: (row) => row.device,
              State: state,
              "Last seen": (row) => (row.attached ? "Now" : when(row.seen_ms)),
              Queued: (row) => <Queued {...row.pending} />,
              Actions: actions,
            }}
          />
        )}
      </Loaded>
      {invitation && (
        <Dialog title={`Enrol a device for ${user}`} onClose={() => setInvitation(undefined)}>
          <QrCode modules={invitation.modules} />
          <p>
            {invitation.web_link ? "Scan this with the phone's camera." : "Pass the link to wardpost enrol."} It works once,
            until {when(invitation.expires_ms)}. Anyone who has it can register a device as {user}.
          </p>
          <label>
            Link
            <input readOnly value={invitation.web_link ?? invitation.link} onFocus={(event) => event.currentTarget.select()} />
          </label>
        </Dialog>
      )}
    </>
  );
}
