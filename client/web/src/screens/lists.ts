// The device's overview, which the list, the banners, the lock screen and the ringing share.
import { useEffect, useState } from "preact/hooks";

import type { Chat, Overview } from "../device/api";
import { ask, askOverview, useLoaded } from "../session";

const RECHECK_MS = 10_000;

export interface Lists extends Overview {
  /** Every conversation, including those that have only pages. */
  peers: Chat[];
}

async function load(): Promise<Lists> {
  const [overview, { chats }] = await Promise.all([askOverview(), ask("chats", {})]);
  return { ...overview, peers: chats };
}

/** Undefined unless the store is `open`. An alert can begin with time alone, so this also asks while the app is hidden. */
export function useLists(open: boolean): Lists | undefined {
  const [round, setRound] = useState(0);
  const { value } = useLoaded(async () => (open ? load() : undefined), [open, round]);
  useEffect(() => {
    const timer = setInterval(() => setRound((last) => last + 1), RECHECK_MS);
    return () => clearInterval(timer);
  }, []);
  return open ? value : undefined;
}
