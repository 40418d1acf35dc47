// The people page. The routers search and page the directory.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { count, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { run } from "./api";
import { Cards, CARDS_MAX, type Order } from "./Cards";
import { Cover } from "./Cover";
import { Devices, type Lanes, Queued, Release } from "./Devices";
import { type Page, Pager, usePages } from "./paging";
import { Button, Filter, Form, Loaded, Opener, Table, Tag } from "./parts";
import { RingNumbers } from "./Rings";
import { RemovalWarnings } from "./Warnings";

interface User {
  user: string;
  name: string | null;
  title: string | null;
  department: string | null;
  phone?: string | null;
  /** Since when the account in the staff directory is disabled or gone. */
  left_ms?: number;
  state: "active" | "deactivated";
  cover?: string | null;
  off_duty?: boolean;
  signed_out?: boolean;
  devices: number;
  usable: number;
  /** Names of devices. */
  held: string[];
  share_lost: string[];
  queued: Lanes;
}

/** `hidden` counts the deactivated users who were left out. */
type Users = Page & { users: User[]; hidden?: number };

type Subject = Pick<User, "user"> & Partial<User>;

// The list may come from a follower, which applies a change some time after its leader.
const RELOADS_MS = [1000, 3000, 6000, 12_000, 24_000];
const PROFILE = { name: "Name", title: "Title", department: "Department", phone: "Phone" };

const STATES = {
  "": "Everybody",
  "no-device": "No usable device",
  held: "Held devices",
  "share-lost": "Key share lost",
  deactivated: "Deactivated",
};

interface PersonProps {
  person: Subject;
  changed: () => void;
  printCards: (order: Order) => void;
  onClose: () => void;
}

function Person({ person, changed, printCards, onClose }: PersonProps): VNode {
  const { user, name } = person;
  const title = name ? `${visible(name)} (${user})` : user;
  const printCard = (device?: string): void => printCards({ users: [user], replace: Boolean(device), device });
  // It can be repeated, and has to be if it stopped before it reached every team.
  const deactivate = (
    <Confirm
      label="Deactivate"
      title={`Deactivate ${title}?`}
      verb="Deactivate permanently"
      act={() => run("user deactivate", [user]).finally(changed).then(onClose)}
    >
      <p>
        For somebody who has left. Their devices and links are removed, they leave all teams, and messages that wait for them are refused.
        This cannot be undone; to stop a phone for a while, lock it.
      </p>
      <RemovalWarnings verb="user deactivate" name={user} />
    </Confirm>
  );
  if (person.state === "deactivated") {
    return (
      <Dialog title={title} onClose={onClose}>
        <p>This person is deactivated. If a team still lists them, deactivate them again.</p>
        {deactivate}
      </Dialog>
    );
  }
  return (
    <Dialog wide title={title} onClose={onClose}>
      <Devices user={user} changed={changed} printCard={printCard} />
      <h3>Profile</h3>
      <Form fields={PROFILE} initial={person} button="Save profile" submit={(values) => run("user set", [user], values).finally(changed)} />
      <Cover kind="user" name={user} cover={person.cover} changed={changed} />
      <div class="heading">
        <h3>Calls and texts for unanswered STATs</h3>
        <RingNumbers address={user} />
      </div>
      <div class="heading">
        <h3>Leaving the hospital</h3>
        {deactivate}
      </div>
    </Dialog>
  );
}

function DeviceSummary({ row, changed }: { row: User; changed: () => void }): VNode {
  if (row.state === "deactivated") return <Tag health="plain" text="Deactivated" />;
  return (
    <div class="summary">
      {row.usable === row.devices ? row.devices : `${row.usable} of ${row.devices} usable`}
      {row.signed_out && <Tag health="plain" text="Signed out" />}
      {row.left_ms !== undefined && <Tag health="plain" text="Left the staff directory" />}
      {row.share_lost.map((device) => (
        <Tag health="stat" text={`${device}: key share lost`} />
      ))}
      {row.held.map((device) => (
        <span key={device}>
          <Tag health="stat" text={`${device}: held`} />
          <Release name={`${row.user}/${device}`} done={changed} />
        </span>
      ))}
    </div>
  );
}

export function People(): VNode {
  const [search, setSearch] = useState("");
  const [state, setState] = useState("");
  const [open, setOpen] = useState<Subject | "new">();
  const [order, setOrder] = useState<Order>();
  // A search also finds deactivated users.
  const isUnfiltered = !state && !search.trim();
  const list = usePages<Users>("user list", { search: search.trim(), state: isUnfiltered ? "active" : state });
  const users = list.data?.users ?? [];
  const action = useAction();

  async function add({ user }: Subject): Promise<void> {
    await run("user add", [user]);
    setOpen({ user: user.toLowerCase() });
    changed();
  }
  /** Proposes the people from this page on, unless the list is everybody. */
  async function propose(): Promise<void> {
    const [found] = isUnfiltered ? [] : (await run<Users>("user list", [], { ...list.options, limit: String(CARDS_MAX) })).output;
    const names = found?.users.filter((row) => row.state === "active").map(({ user }) => user) ?? [];
    const more = found?.next ? (found.total ?? 0) - (list.trail.at(-1)?.skipped ?? 0) - CARDS_MAX : 0;
    setOrder({ users: names, replace: state !== "", more });
  }
  const changed = (): void => RELOADS_MS.forEach((delay) => setTimeout(list.reload, delay));
  const close = (): void => setOpen(undefined);
  if (order) return <Cards order={order} onClose={() => setOrder(undefined)} />;
  return (
    <>
      <div class="heading">
        <h1>People</h1>
        <Button label="Refresh" onClick={list.reload} />
        <Button label="Print cards" disabled={!list.data} onClick={() => action.run(propose)} />
        <Button label="Add a person" onClick={() => setOpen("new")} />
      </div>
      <div class="tools">
        <Filter label="Search by name, username, title or department" value={search} set={setSearch} />
        <Filter label="Show" choices={STATES} value={state} set={setState} />
      </div>
      <Problem text={action.problem} />
      {state === "held" && !search.trim() && users.length > 0 && (
        <div class="heading">
          <p>{count(list.data?.total ?? 0, "user")} with a held device. First lock the devices that were lost since the backup.</p>
          <Confirm
            label="Release all"
            title="Release every held device?"
            verb="Release all devices"
            act={() => run("device release", [], { all: true }).then(changed)}
          >
            <p>A phone that was lost since the backup works again unless it has been locked. This needs the administrator role.</p>
          </Confirm>
        </div>
      )}
      <Pager pages={list} count={users.length} />
      <Loaded query={list}>
        {() => (
          <Table
            label="People"
            rows={users}
            id={(row) => row.user}
            empty="Nobody found."
            columns={{
              Username: (row) => <Opener label={row.user} onClick={() => setOpen(row)} />,
              Name: (row) => row.name,
              Title: (row) => row.title,
              Department: (row) => row.department,
              Cover: (row) => [row.cover, row.off_duty && "(off duty)"].filter(Boolean).join(" "),
              Devices: (row) => <DeviceSummary row={row} changed={changed} />,
              Queued: (row) => <Queued {...row.queued} />,
            }}
          />
        )}
      </Loaded>
      {!!list.data?.hidden && (
        <div class="heading">
          <p class="hint">{count(list.data.hidden, "deactivated user")} not shown. A search finds them too.</p>
          <Button label="List deactivated users" onClick={() => setState("deactivated")} />
        </div>
      )}
      {open === "new" && (
        <Dialog title="Add a person" onClose={() => setOpen((now) => (now === "new" ? undefined : now))}>
          <Form fields={{ user: "Username" }} button="Add" submit={add} />
        </Dialog>
      )}
      {typeof open === "object" && (
        <Person person={users.find(({ user }) => user === open.user) ?? open} changed={changed} printCards={setOrder} onClose={close} />
      )}
    </>
  );
}
