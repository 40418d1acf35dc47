// The audit page. `audit show` verifies every chain; the filters work on its result.
import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { type Options, useVerb } from "./api";
import { Button, Filter, Loaded, Table, Tag, when } from "./parts";

interface Entry {
  shard: number;
  sequence: number;
  time_ms: number;
  actor: string;
  what: string;
  of: string;
  outcome: string;
}

const NO_FILTERS = { actor: "", what: "", of: "", outcome: "", from: "", to: "" };

function select(entries: Entry[], { actor, what, of, outcome, from, to }: typeof NO_FILTERS): Entry[] {
  const start = from ? Date.parse(`${from}T00:00`) : 0;
  const end = to ? Date.parse(`${to}T23:59:59.999`) : Infinity;
  const has = (text: string, part: string): boolean => !part || text.toLowerCase().includes(part.trim().toLowerCase());
  return entries
    .filter((entry) => entry.time_ms >= start && entry.time_ms <= end && has(entry.actor, actor) && has(entry.of, of))
    .filter((entry) => (!what || entry.what === what) && (!outcome || entry.outcome === outcome))
    .reverse();
}

function choices(values: string[]): Options {
  return { "": "Any", ...Object.fromEntries([...new Set(values)].sort().map((value) => [value, value])) };
}

export function Audit(): VNode {
  const log = useVerb<Entry[]>("audit show");
  const [filters, setFilters] = useState(NO_FILTERS);
  const entries = log.data ?? [];
  const found = useMemo(() => select(entries, filters), [log.data, filters]);
  const actions = useMemo(() => choices(entries.map(({ what }) => what)), [log.data]);
  const outcomes = useMemo(() => choices(entries.map(({ outcome }) => outcome)), [log.data]);
  const bind = (name: keyof typeof filters): { value: string; set: (value: string) => void } => ({
    value: filters[name],
    set: (value) => setFilters({ ...filters, [name]: value }),
  });
  return (
    <>
      <div class="heading">
        <h1>Audit</h1>
        <Button label="Refresh" onClick={log.reload} />
      </div>
      <div class="tools">
        <Filter label="Actor" {...bind("actor")} />
        <Filter label="Action" choices={actions} {...bind("what")} />
        <Filter label="Object" {...bind("of")} />
        <Filter label="Outcome" choices={outcomes} {...bind("outcome")} />
        <Filter label="First day" type="date" {...bind("from")} />
        <Filter label="Last day" type="date" {...bind("to")} />
      </div>
      <Loaded query={log}>
        {() => (
          <Table
            key={JSON.stringify(filters)}
            label="Audit records"
            rows={found}
            id={(row) => `${row.shard}/${row.sequence}`}
            empty="No records found."
            columns={{
              Time: (row) => when(row.time_ms),
              Actor: (row) => row.actor,
              Action: (row) => row.what,
              Object: (row) => row.of,
              Outcome: (row) => <Tag health={row.outcome === "ok" ? "good" : "urgent"} text={row.outcome} />,
            }}
          />
        )}
      </Loaded>
    </>
  );
}
