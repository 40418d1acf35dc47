// The messages page: unanswered STATs, the trace of a message, and closing a STAT. None shows a message's text.
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import { parseAddress } from "../address";
import type { Lane } from "../device/api";
import { LANES, visible } from "../text";
import { Dialog } from "../ui/Dialog";
import { type Options, run, useVerb } from "./api";
import { Button, Filter, Form, Loaded, Opener, Table, Tag, when } from "./parts";

interface Message {
  id: string;
  time_ms: number;
  lane: Lane;
  sender: string;
  to: string;
  state: string;
  /** The words that wardpostctl prints. A router of 0.2.0 sends none. */
  state_text?: string;
  open?: boolean;
}

interface Step {
  time_ms: number;
  step: string;
  text?: string;
  name: string;
  device?: string;
  by?: string;
  error?: string;
}

function State({ state, state_text = state }: Message): VNode {
  if (state === "acknowledged") return <Tag health="good" text={state_text} />;
  return <Tag health={["overdue", "expired", "refused"].includes(state) ? "stat" : "plain"} text={state_text} />;
}

function CloseStat({ id, closed }: { id: string; closed: () => void }): VNode {
  async function close({ reason }: Record<"reason", string>): Promise<void> {
    if (!reason) throw new Error("give a reason, such as who was reached and how");
    await run("message close", [id], { reason });
    closed();
  }
  return (
    <>
      <h3>Close this STAT</h3>
      <p>
        Close it only when the matter has been handed to a person in another way. Its escalation and alarm end, and the sender is told. The
        reason goes into the audit log, so name no patient.
      </p>
      <Form fields={{ reason: "Reason" }} button="Close STAT" submit={close} />
    </>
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
            {messages.map((message) => (
              <p>
                {LANES[message.lane]} from {message.sender} to {message.to}: <State {...message} />
              </p>
            ))}
            <Table
              label="Steps"
              rows={steps}
              id={(row) => String(steps.indexOf(row))}
              empty="No steps are recorded."
              columns={{
                Time: (row) => when(row.time_ms),
                Step: (row) => row.text ?? row.step,
                Who: (row) => row.name,
                Device: (row) => row.device,
                Detail: (row) => row.error ?? (row.by && row.by !== "delivery" && `as ${row.by}`),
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

/** Every search is audited, so the list is not polled. It is read again when the text of the overdue alarm changes. */
export function Messages({ alarm }: { alarm?: string }): VNode {
  const [state, setState] = useState("unacknowledged");
  const [people, setPeople] = useState<Options>({});
  const [open, setOpen] = useState("");
  const options = Object.fromEntries(Object.entries({ ...people, state, limit: "1000" }).filter(([, value]) => value));
  const list = useVerb<Message[]>("message list", [], { options });
  const readAt = useMemo(Date.now, [list.data]);
  useEffect(() => void (list.data && list.reload()), [alarm]);

  function search({ sender, to }: Record<"sender" | "to", string>): void {
    setPeople({ sender: sender.toLowerCase(), [parseAddress(to).kind]: to.toLowerCase() });
    list.reload();
  }
  return (
    <>
      <div class="heading">
        <h1>Messages</h1>
        {list.data && <p class="hint">As of {when(readAt)}</p>}
        <Button label="Refresh" onClick={list.reload} />
      </div>
      <div class="tools">
        <Filter label="Show" choices={STATES} value={state} set={setState} />
        <Form fields={{ sender: "From (username)", to: "To (username or #team)" }} button="Search" submit={search} />
        <Form fields={{ id: "Message ID" }} button="Trace" submit={({ id }) => setOpen(id)} />
      </div>
      <Loaded query={list}>
        {(messages) => (
          <Table
            label="Messages"
            rows={[...messages].reverse()}
            id={(row) => `${row.sender} ${row.id} ${row.to}`}
            empty="No messages found."
            columns={{
              Sent: (row) => when(row.time_ms),
              From: (row) => row.sender,
              To: (row) => row.to,
              Priority: (row) => LANES[row.lane],
              State,
              Trace: (row) => <Opener label={row.id} onClick={() => setOpen(row.id)} />,
            }}
          />
        )}
      </Loaded>
      {open && <Trace id={open} changed={list.reload} onClose={() => setOpen("")} />}
    </>
  );
}
