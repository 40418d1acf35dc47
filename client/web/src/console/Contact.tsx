// An address with its name and telephone number. The addresses on the screen are looked up together, one request for each kind.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { type Address, formatAddress, type Kind, parseAddress } from "../address";
import { dialAddress } from "../call/dial";
import { visible } from "../text";
import { attempt } from "./api";

const EXIT_NOT_FOUND = 66;
const NAMES_MAX = 500;
/** The list may stay open across a change of shift. */
const REFRESH_MS = 30_000;
/** Ring numbers need a shard's leader, so the other numbers do not wait long for them. */
const RING_WAIT_MS = 3000;

interface Entry extends Partial<Record<Kind, string>> {
  name?: string | null;
  phone?: string | null;
  /** Only of a role. */
  holder?: string | null;
  unavailable?: true;
}

interface Listing {
  entries: Entry[];
  complete: boolean;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const batches = new Map<Kind, { names: Set<string>; listing: Promise<Listing> }>();

/** Gives an entry without a published number the one that a STAT rings, if the user may read those. */
async function addRingNumbers(kind: Kind, entries: Entry[]): Promise<void> {
  const lacking = new Map(entries.filter(({ phone }) => !phone).map((entry) => [formatAddress({ kind, name: entry[kind] ?? "" }), entry]));
  if (lacking.size === 0) return;
  const { output } = await attempt<{ rings: { address: string; call: { target: string } | null }[] }>("ring list", [...lacking.keys()]);
  for (const { address, call } of output[0]?.rings ?? []) {
    const entry = lacking.get(address);
    if (entry) entry.phone = call?.target;
  }
}

async function list(kind: Kind, names: Set<string>): Promise<Listing> {
  await sleep(20);
  batches.delete(kind);
  try {
    const { output, status } = await attempt<Record<string, Entry[]>>(`${kind} list`, kind === "role" ? [] : [...names]);
    const entries = (output[0]?.[`${kind}s`] ?? []).filter((entry) => names.has(entry[kind] ?? ""));
    await Promise.race([addRingNumbers(kind, entries), sleep(RING_WAIT_MS)]);
    return { entries, complete: status === 0 || status === EXIT_NOT_FOUND };
  } catch {
    return { entries: [], complete: false };
  }
}

async function lookUp({ kind, name }: Address): Promise<Entry> {
  let batch = batches.get(kind);
  if (!batch || batch.names.size === NAMES_MAX) {
    const names = new Set<string>();
    batch = { names, listing: list(kind, names) };
    batches.set(kind, batch);
  }
  batch.names.add(name);
  const { entries, complete } = await batch.listing;
  return entries.find((entry) => entry[kind] === name) ?? (complete ? {} : { unavailable: true });
}

function useEntry(address: string): Entry {
  const [found, setFound] = useState<{ address: string; entry: Entry }>();
  useEffect(() => {
    let current = true;
    const read = (): void => void lookUp(parseAddress(address)).then((entry) => current && setFound({ address, entry }));
    const timer = setInterval(read, REFRESH_MS);
    read();
    return () => {
      current = false;
      clearInterval(timer);
    };
  }, [address]);
  return found?.address === address ? found.entry : {};
}

export function Contact({ address }: { address: string }): VNode {
  const { name, phone, holder, unavailable } = useEntry(address);
  return (
    <>
      <bdi>{visible(name || address)}</bdi>
      {name && <span class="hint"> ({address})</span>}
      {phone && (
        <>
          {" "}
          {dialAddress(phone) ? (
            <a dir="ltr" href={dialAddress(phone)}>
              {phone}
            </a>
          ) : (
            <bdi dir="ltr">{phone}</bdi>
          )}
        </>
      )}
      {unavailable && <span class="hint"> (name and number unavailable)</span>}
      {holder !== undefined && <div>On call now: {holder ? <Contact address={holder} /> : "nobody"}</div>}
    </>
  );
}
