// The messages page: unanswered STATs, the trace of a message, and closing STATs. None shows a message's text.
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import { parseAddress } from "../address";
import type { Lane } from "../device/api";
import { LANES, visible } from "../text";
import { Dialog } from "../ui/Dialog";
import { type Options, run, useVerb } from "./api";
import { Contact } from "./Contact";
import { Button, Filter, Form, Loaded, Opener, Table, Tag, when } from "./parts";

interface Message {
  id: string;
  time_ms: number;
  lane: Lane;
  sender: string;
  to: string;
  /** The gateway could not route the page, and `to` is its sender. */
  unknown_address?: boolean;
  /** The sender's first choice, where nobody could be paged. */
  meant_for?: string;
  state: string;
  /** The words that wardpostctl prints. */
  state_text: string;
  open?: boolean;
}

interface Step {
  time_ms: number;
  step: string;
  text?: string;
  name: string;
  /** As in a message, for `name`. */
  unknown_address?: boolean;
  device?: string;
  by?: string;
  error?: string;
  /** Of a ring's outcome. */
  cause?: string;
}

function State({ state, state_text }: Message): VNode {
  if (state === "acknowledged") return <Tag health="good" text={state_text} />;
  return <Tag health={["overdue", "expired", "refused"].includes(state) ? "stat" : "plain"} text={state_text} />;
}

const UNKNOWN_ADDRESS = "Unknown address";

function To({ to, unknown_address, meant_for }: Message): VNode {
  return (
    <>
      {unknown_address ? UNKNOWN_ADDRESS : <Contact address={to} />}
      {meant_for && (
        <div>
          Meant for <Contact address={meant_for} />
        </div>
      )}
    </>
  );
}

const closer =
  (ids: string[], options: Options, closed: () => void) =>
  async ({ reason }: Record<"reason", string>): Promise<void> => {
    if (!reason) throw new Error("give a reason, such as who was reached and how");
    await run("message close", ids, { ...options, reason });
    closed();
  };

function CloseStat({ id, closed }: { id: string; closed: () => void }): VNode {
  return (
    <>
      <h3>Close this STAT</h3>
      <p>
        Close it only when the matter has been handed to a person in another way. Its escalation and alarm end, and the sender is told. The
        reason goes into the audit log, so name no patient.
      </p>
      <Form fields={{ reason: "Reason" }} button="Close STAT" submit={closer([id], {}, closed)} />
    </>
  );
}

const COLUMNS = {
  Sent: (row: Message) => when(row.time_ms),
  From: (row: Message) => <Contact address={row.sender} />,
  To,
};
const Priority = (row: Message): string => LANES[row.lane];
const rowId = (row: Message): string => `${row.sender} ${row.id} ${row.to}`;

/** Shows what the filters select. If their number has changed when it is confirmed, none is closed. */
function CloseMany({ filters, changed, onClose }: { filters: Options; changed: () => void; onClose: () => void }): VNode {
  const selection = useVerb<{ messages: Message[] }>("message close", [], { options: { ...filters, "dry-run": true } });
  function closed(): void {
    changed();
    onClose();
  }
  async function close(count: number, values: Record<"reason", string>): Promise<void> {
    try {
      await closer([], { ...filters, count: String(count) }, closed)(values);
    } catch (error) {
      selection.reload();
      const changedMeanwhile = error instanceof Error && error.message.includes("--count");
      throw changedMeanwhile ? new Error("the list has changed, so nothing was closed; check it again") : error;
    }
  }
  return (
    <Dialog wide title="Close these STATs" onClose={onClose}>
      <Loaded query={selection}>
        {({ messages }) => (
          <>
            <p>
              Close them only when each matter has been dealt with in another way. Their escalation and alarm end, and the senders are told.
              The reason goes into the audit log, so name no patient.
            </p>
            {messages.length > 0 && (
              <Form
                fields={{ reason: "Reason" }}
                button={messages.length === 1 ? "Close 1 STAT" : `Close ${messages.length} STATs`}
                submit={(values) => close(messages.length, values)}
              />
            )}
            <Table label="Selected" rows={messages} id={rowId} empty="None of them is open any more." columns={{ ...COLUMNS, State }} />
          </>
        )}
      </Loaded>
    </Dialog>
  );
}

function Trace({ id, changed, onClose }: { id: string; changed: () => void; onClose: () => void }): VNode {
  const trace = useVerb<{ messages: Message[]; steps: Step[] }>("message trace", [id]);
  function closed(): void {
    trace.reload();
    changed();
  }
  return (
    <Dialog wide title={`Trace of ${visible(id)}`} onClose={onClose}>
      <Loaded query={trace}>
        {({ messages, steps }) => (
          <>
            <Table label="Message" rows={messages} id={rowId} empty="Only steps are recorded." columns={{ ...COLUMNS, Priority, State }} />
            <Table
              label="Steps"
              rows={steps}
              id={(row) => String(steps.indexOf(row))}
              empty="No steps are recorded."
              columns={{
                Time: (row) => when(row.time_ms),
                Step: (row) => row.text ?? row.step,
                Who: (row) => (row.unknown_address ? UNKNOWN_ADDRESS : <Contact address={row.name} />),
                Device: (row) => row.device,
                Detail: (row) => row.error ?? row.cause ?? (row.by && row.by !== "delivery" && `as ${row.by}`),
              }}
            />
            {messages.some(({ open }) => open) && <CloseStat id={id} closed={closed} />}
          </>
        )}
      </Loaded>
    </Dialog>
  );
}

const STATES = { unacknowledged: "Unanswered STATs", overdue: "Overdue STATs", "": "All traced messages" };
const AGES = { "": "Any time", "1h": "Over 1 hour ago", "12h": "Over 12 hours ago", "1d": "Over 1 day ago", "7d": "Over 7 days ago" };

/** Every search is audited, so the list is not polled. It is read again when the text of the overdue alarm changes. */
export function Messages({ alarm }: { alarm?: string }): VNode {
  const [state, setState] = useState("unacknowledged");
  const [people, setPeople] = useState<Options>({});
  const [open, setOpen] = useState("");
  const [until, setUntil] = useState("");
  const [closing, setClosing] = useState(false);
  const filters = Object.fromEntries(Object.entries({ ...people, state, until }).filter(([, value]) => value));
  const list = useVerb<Message[]>("message list", [], { options: { ...filters, limit: "1000" } });
  const readAt = useMemo(Date.now, [list.data]);
  useEffect(() => void (list.data && list.reload()), [alarm]);

  function search({ sender, to }: Record<"sender" | "to", string>): void {
    const { kind } = parseAddress(to);
    setPeople({ sender: sender.toLowerCase(), [kind === "role" ? "to" : kind]: to.toLowerCase() });
    list.reload();
  }
  return (
    <>
      <div class="heading">
        <h1>Messages</h1>
        {list.data && <p class="hint">As of {when(readAt)}</p>}
        <Button label="Refresh" onClick={list.reload} />
        {state && list.data && list.data.length > 1 && <Button label="Close all listed" onClick={() => setClosing(true)} />}
      </div>
      <div class="tools">
        <Filter label="Show" choices={STATES} value={state} set={setState} />
        <Filter label="Sent" choices={AGES} value={until} set={setUntil} />
        <Form fields={{ sender: "From (username)", to: "To (username, #team or %role)" }} button="Search" submit={search} />
        <Form fields={{ id: "Message ID" }} button="Trace" submit={({ id }) => setOpen(id)} />
      </div>
      <Loaded query={list}>
        {(messages) => (
          <Table
            label="Messages"
            rows={[...messages].reverse()}
            id={rowId}
            empty="No messages found."
            columns={{
              ...COLUMNS,
              Priority,
              State,
              Trace: (row) => <Opener label={row.id} onClick={() => setOpen(row.id)} />,
            }}
          />
        )}
      </Loaded>
      {closing && <CloseMany filters={filters} changed={list.reload} onClose={() => setClosing(false)} />}
      {open && <Trace id={open} changed={list.reload} onClose={() => setOpen("")} />}
    </>
  );
}
