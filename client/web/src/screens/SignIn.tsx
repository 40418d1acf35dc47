// Signing in with the hospital's account. The page at `enrol_url` ends by opening the app with an enrolment link.
import type { VNode } from "preact";

import { useRecheck } from "../platform/recheck";
import { useLoaded } from "../session";
import { signInAddress } from "./config";

const RECHECK_MS = 30_000;
const MARK = "wardpost-signing-in";

/** Without a network, the service worker answers from its cache. */
async function fetchConfig(): Promise<unknown> {
  const response = await fetch("config.json", { cache: "no-store" });
  return response.status === 404 ? {} : response.json();
}

/** Undefined unless the site has set up signing in. */
export function useSignInAddress(shared: boolean): string | undefined {
  const { value } = useLoaded(fetchConfig, [useRecheck(RECHECK_MS)], () => false);
  return signInAddress(value, shared);
}

/** Whether this tab has come back from signing in. It answers true once. */
export function takeReturn(): boolean {
  const returned = sessionStorage.getItem(MARK) !== null;
  sessionStorage.removeItem(MARK);
  return returned;
}

/** With `replacing`, this browser still has a device, and the link that comes back is meant to replace it. */
export function SignIn({ address, replacing = false }: { address: string; replacing?: boolean }): VNode {
  function go(): void {
    if (replacing) sessionStorage.setItem(MARK, "");
    location.assign(address);
  }
  return (
    <button type="button" class="button primary" onClick={go}>
      Sign in
    </button>
  );
}
