// The people page. The directory is searched in the browser, and refreshed in the background on each visit.
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import { visible } from "../text";
import { Dialog } from "../ui/Dialog";
import { type Query, run } from "./api";
import { Cover } from "./Cover";
import { Devices, type Lanes, Queued } from "./Devices";
import { Button, Filter, fold, Form, Loaded, Opener, Table, Tag } from "./parts";

export interface User {
  user: string;
  name: string | null;
  title: string | null;
  department: string | null;
  state: "active" | "deactivated";
  cover?: string | null;
  off_duty?: boolean;
  devices: number;
  queued: Lanes;
}

type Subject = Pick<User, "user"> & Partial<User>;

const REPLICA_LAG_MS = 1000; // The list may come from a follower, which applies a change after its leader.
const PROFILE = { name: "Name", title: "Title", department: "Department" };

function Person({ person, changed, onClose }: { person: Subject; changed: () => void; onClose: () => void }): VNode {
  const { user, name } = person;
  return (
    <Dialog wide title={name ? `${visible(name)} (${user})` : user} onClose={onClose}>
      <Devices user={user} onCount={(count) => count !== person.devices && changed()} />
      <h3>Profile</h3>
      <Form
        fields={PROFILE}
        initial={person}
        button="Save profile"
        submit={(values) => run("user set", [user], values).finally(changed)}
      />
      <Cover kind="user" name={user} cover={person.cover} changed={changed} />
    </Dialog>
  );
}

export function People({ list }: { list: Query<{ users: User[] }> }): VNode {
  useEffect(() => void (list.data && list.reload()), []);
  const [search, setSearch] = useState("");
  const [open, setOpen] = useState<Subject | "new">();
  const users = list.data?.users ?? [];
  const index = useMemo(
    () => users.map((row) => fold([row.user, row.name, row.title, row.department].join(" "))),
    [list.data],
  );
  const found = useMemo(() => {
    const words = fold(search).split(/\s+/);
    return users.filter((_, i) => words.every((word) => index[i]?.includes(word)));
  }, [index, search]);

  async function add({ user }: Subject): Promise<void> {
    await run("user add", [user]);
    setOpen({ user: user.toLowerCase(), devices: 0 });
    changed();
  }
  const changed = (): void => void setTimeout(list.reload, REPLICA_LAG_MS);
  const close = (): void => setOpen(undefined);
  return (
    <>
      <div class="heading">
        <h1>People</h1>
        <Button label="Refresh" onClick={list.reload} />
        <Button label="Add a person" onClick={() => setOpen("new")} />
      </div>
      <div class="tools">
        <Filter label="Search by name, username, title or department" value={search} set={setSearch} />
      </div>
      <Loaded query={list}>
        {() => (
          <Table
            key={search}
            label="People"
            rows={found}
            id={(row) => row.user}
            empty="Nobody found."
            columns={{
              Username: (row) => <Opener label={row.user} onClick={() => setOpen(row)} />,
              Name: (row) => row.name,
              Title: (row) => row.title,
              Department: (row) => row.department,
              Cover: (row) => [row.cover, row.off_duty && "(off duty)"].filter(Boolean).join(" "),
              Devices: (row) => (row.state === "deactivated" ? <Tag health="plain" text="Deactivated" /> : row.devices),
              Queued: (row) => <Queued {...row.queued} />,
            }}
          />
        )}
      </Loaded>
      {open === "new" && (
        <Dialog title="Add a person" onClose={() => setOpen((now) => (now === "new" ? undefined : now))}>
          <Form fields={{ user: "Username" }} button="Add" submit={add} />
        </Dialog>
      )}
      {typeof open === "object" && (
        <Person person={users.find(({ user }) => user === open.user) ?? open} changed={changed} onClose={close} />
      )}
    </>
  );
}
