// The telephone and pager that ring for an unanswered STAT. wardpostctl checks the numbers and words the outcomes.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { sentence } from "../text";
import { Problem } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { attempt, type Result, run, useVerb } from "./api";
import { Button, Form, Table, when } from "./parts";
import { Warnings } from "./Warnings";

const POLL_MS = 1000;

const CHANNELS = {
  call: { name: "Call", field: "Number to call, or empty for none", button: "Save number" },
  text: { name: "Text", field: "Pager or SMS target, such as pager:4711, or empty for none", button: "Save target" },
};

type Channel = keyof typeof CHANNELS;

interface Target {
  target: string;
  pending: boolean;
  obstacle_meaning?: string;
  outcome_ms?: number;
  cause?: string;
  meaning?: string;
  next_step?: string;
}

type Row = Record<Channel, Target | null>;

/** `before` is the target as it was read before a test, whose outcome must not pass for the test's. */
function outcomeOf(target: Target, before?: Target | null): string {
  if (target.pending || target === before) return "In progress…";
  if (before && before.outcome_ms === target.outcome_ms) return "No bridge took the test.";
  if (!target.meaning) return "Not rung yet.";
  const cause = target.cause ? ` (${target.cause})` : "";
  const advice = target.next_step ? ` ${sentence(target.next_step)}` : "";
  return `${when(target.outcome_ms ?? null)}: ${sentence(target.meaning + cause)}${advice}`;
}

function Targets({ address, row, reload }: { address: string; row: Row; reload: () => void }): VNode {
  const [tested, setTested] = useState<Row>();
  const channels = Object.keys(CHANNELS) as Channel[];
  const used = channels.filter((channel) => row[channel]);
  useEffect(() => {
    if (!used.some((channel) => row[channel]?.pending)) return;
    const timer = setTimeout(reload, POLL_MS);
    return () => clearTimeout(timer);
  }, [row]);

  async function save(channel: Channel, typed: string): Promise<Result<unknown>> {
    const result = await attempt("ring set", [address], { [channel]: typed || "none" });
    setTested(undefined);
    reload();
    if (result.status) throw new Error(result.message.replace(`--${channel} `, ""));
    return { ...result, message: "" }; // The list has the same warnings.
  }
  // A call can outlast a web server's timeout, so the request does not wait for it.
  async function test(): Promise<void> {
    await run("ring test", [address], { "no-wait": true });
    setTested(row);
    reload();
  }
  return (
    <>
      {channels.map((channel) => (
        <Form
          key={channel}
          fields={{ typed: CHANNELS[channel].field }}
          initial={{ typed: row[channel]?.target }}
          button={CHANNELS[channel].button}
          submit={({ typed }) => save(channel, typed)}
        />
      ))}
      <div class="heading">
        <h3>Saved numbers</h3>
        {used.length > 0 && (
          <Confirm label="Test" title={`Ring ${address} now?`} verb="Ring now" act={test}>
            <p>This rings {used.map((channel) => row[channel]?.target).join(" and ")}. Whoever answers a call should press 1.</p>
          </Confirm>
        )}
      </div>
      <Table
        label="Saved numbers"
        rows={used}
        id={(channel) => channel}
        empty="No number is saved."
        columns={{
          By: (channel) => CHANNELS[channel].name,
          To: (channel) => row[channel]?.target,
          "Last ring": (channel) => row[channel] && <p role="status">{outcomeOf(row[channel], tested?.[channel])}</p>,
        }}
      />
    </>
  );
}

function Details({ address }: { address: string }): VNode {
  const { data, problem, reload } = useVerb<{ rings: [Row]; warnings?: string[] }>("ring list", [address]);
  if (!data && problem) return <Problem text={sentence(problem.replace("Nothing was changed: ", ""))} />;
  if (!data) return <p role="status">Loading…</p>;
  return (
    <>
      <Targets address={address} row={data.rings[0]} reload={reload} />
      <Warnings warnings={data.warnings ?? []} />
    </>
  );
}

/** The numbers are read only on request: they are private, and some roles are refused. */
export function RingNumbers({ address }: { address: string }): VNode {
  const [open, setOpen] = useState(false);
  return (
    <>
      <Button label="Ring numbers" onClick={() => setOpen(true)} />
      {open && (
        <Dialog wide title={`Ring numbers of ${address}`} onClose={() => setOpen(false)}>
          <p class="hint">They ring when a STAT goes unanswered. The directory does not show them.</p>
          <Details address={address} />
        </Dialog>
      )}
    </>
  );
}

/** The numbers behind the alarm ring-unavailable. The viewer role may not read them. */
export function UnservedNumbers(): VNode {
  const { data, problem } = useVerb<{ rings: (Row & { address: string })[] }>("ring list");
  if (!data) return <p role="status">{problem || "Loading…"}</p>;
  const rows = data.rings.flatMap(({ address, call, text }) =>
    [call, text].flatMap((target) => (target?.obstacle_meaning ? [{ address, ...target }] : [])),
  );
  return (
    <Table
      label="Numbers that cannot be rung"
      rows={rows}
      id={({ address, target }) => `${address} ${target}`}
      empty="Every number can be rung again."
      columns={{
        Recipient: ({ address }) => address,
        Number: ({ target }) => target,
        Reason: ({ obstacle_meaning = "" }) => sentence(obstacle_meaning),
        Change: ({ address }) => <RingNumbers address={address} />,
      }}
    />
  );
}
