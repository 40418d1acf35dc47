// Controls and formats that the console's pages share.
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import { explain } from "../errors";
import { visible } from "../text";
import { Problem, useAction } from "../ui/action";
import type { Options, Query, Result } from "./api";

export const PAGE_ROWS = 50;
export const when = (time: number | null, timeStyle: "medium" | "short" = "medium"): string =>
  time ? new Date(time).toLocaleString(undefined, { dateStyle: "medium", timeStyle }) : "Never";

/** Removes case and accents, for searching. */
export const fold = (text: string): string => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();

export type Health = "good" | "urgent" | "stat" | "plain";

export const Tag = ({ health, text }: { health: Health; text: string }): VNode => <span class={`tag ${health}`}>{visible(text)}</span>;

export const Button = ({ label, disabled, onClick }: { label: string; disabled?: boolean; onClick: () => void }): VNode => (
  <button type="button" class="button" aria-disabled={disabled} onClick={disabled ? undefined : onClick}>
    {label}
  </button>
);

export const Opener = ({ label, onClick }: { label: string; onClick: () => void }): VNode => (
  <button type="button" class="opener" aria-haspopup="dialog" onClick={onClick}>
    {label}
  </button>
);

export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => VNode }): VNode {
  return (
    <>
      <Problem text={query.problem} />
      {query.data ? children(query.data) : !query.problem && <p role="status">Loading…</p>}
    </>
  );
}

interface FilterProps {
  label: string;
  type?: "search" | "datetime-local";
  /** Labels by value; makes the filter a drop-down list. */
  choices?: Options;
  value: string;
  set: (value: string) => void;
}

export function Filter({ label, type = "search", choices, value, set }: FilterProps): VNode {
  return (
    <label>
      {label}
      {choices ? (
        <select value={value} onChange={(event) => set(event.currentTarget.value)}>
          {Object.entries(choices).map(([choice, text]) => (
            <option value={choice}>{visible(text)}</option>
          ))}
        </select>
      ) : (
        // eslint-disable-next-line @typescript-eslint/no-unnecessary-type-assertion -- Preact accepts either type, but not their union.
        <input type={type as "search"} value={value} onInput={(event) => set(event.currentTarget.value)} />
      )}
    </label>
  );
}

interface FormProps<Name extends string> {
  /** Labels by field name. */
  fields: Record<Name, string>;
  initial?: Partial<Record<NoInfer<Name>, string | null>>;
  button: string;
  /** A verb's result is confirmed with "Saved" and its warning, if any. */
  submit: (values: Record<Name, string>) => Promise<Result<unknown> | void> | void;
}

export function Form<Name extends string>({ fields, initial, button, submit }: FormProps<Name>): VNode {
  const [edits, setEdits] = useState<Options>({});
  const [result, setResult] = useState<Result<unknown>>();
  const action = useAction();
  const names = Object.keys(fields) as Name[];
  const value = (name: Name): string => edits[name] ?? initial?.[name] ?? "";
  async function send(): Promise<void> {
    setResult(undefined);
    const values = Object.fromEntries(names.map((name) => [name, value(name).trim()]));
    setResult((await submit(values as Record<Name, string>)) ?? undefined);
  }
  return (
    <form
      onInput={() => setResult(undefined)}
      onSubmit={(event) => {
        event.preventDefault();
        action.run(send);
      }}
    >
      <div class="tools">
        {names.map((name) => (
          <label>
            {fields[name]}
            <input
              dir="auto"
              autocomplete="off"
              value={value(name)}
              onInput={(event) => setEdits({ ...edits, [name]: event.currentTarget.value })}
            />
          </label>
        ))}
        <button class="button primary" aria-busy={action.busy}>
          {button}
        </button>
      </div>
      <Problem text={action.problem} />
      {result && (
        <p role="status" class={result.message ? "banner warning" : "hint"}>
          Saved. {result.message && explain(result.message)}
        </p>
      )}
    </form>
  );
}

interface TableProps<T> {
  label: string;
  rows: T[];
  /** Identifies a row, so that its controls stay with it when the list changes. */
  id: (row: T) => string;
  /** Cells by heading. */
  columns: Record<string, (row: T) => ComponentChildren>;
  empty: string;
}

/** Shows one page of rows at a time. Give it a new `key` to return to the first. */
export function Table<T>({ label, rows, id, columns, empty }: TableProps<T>): VNode {
  const [wanted, setFirst] = useState(0);
  if (!rows.length) return <p class="card hint">{empty}</p>;
  const first = Math.max(0, Math.min(wanted, (Math.ceil(rows.length / PAGE_ROWS) - 1) * PAGE_ROWS));
  const page = rows.slice(first, first + PAGE_ROWS);
  const cell = (content: ComponentChildren): VNode => <td>{typeof content === "string" ? <bdi>{visible(content)}</bdi> : content}</td>;
  return (
    <>
      {rows.length > PAGE_ROWS && (
        <div class="heading">
          <p role="status" class="hint">
            {first + 1}–{first + page.length} of {rows.length.toLocaleString()}
          </p>
          <Button label="Previous" onClick={() => setFirst(first - PAGE_ROWS)} />
          <Button label="Next" onClick={() => setFirst(first + PAGE_ROWS)} />
        </div>
      )}
      <div class="card table" role="group" aria-label={label} tabIndex={0}>
        <table>
          <thead>
            <tr>
              {Object.keys(columns).map((heading) => (
                <th scope="col">{heading}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {page.map((row) => (
              <tr key={id(row)}>{Object.values(columns).map((column) => cell(column(row)))}</tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
