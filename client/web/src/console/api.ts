// Requests to `wardpostctl console`, which runs the verbs of the command line and returns their JSON.
import { useEffect, useState } from "preact/hooks";

import { explain } from "../errors";

const RETRY_MS = 10_000;
const EXIT_UNAVAILABLE = 69;
export const EXIT_TEMPORARY = 75;

export type Options = Record<string, string>;

/** A verb's options; `true` stands for one that takes no value. */
export type Flags = Record<string, string | true>;

export interface Result<T> {
  /** A verb that fails may still have output, such as an incomplete list. */
  output: [T?];
  status: number;
  message: string;
}

export async function post(path: string, body: string, secret = sessionStorage.getItem("session")): Promise<string> {
  // A shared console has no secret, and the header is the browser's own sign-in.
  const headers: Options = secret ? { Authorization: `Bearer ${secret}` } : {};
  const response = await fetch(`/api/${path}`, { method: "POST", headers, body }).catch(() => {
    throw new Error("the console is not responding; check that wardpostctl console is still running");
  });
  if (!response.ok && response.headers.get("Content-Type")?.includes("html")) {
    throw new Error(`the web server answered with status ${response.status}; reload the page, or call an administrator`);
  }
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

/** Exchanges the link's token for a session key, which only this tab keeps. A shared console returns who is signed in. */
export async function signIn(): Promise<string | undefined> {
  const token = /^#token=(\w*)/.exec(location.hash)?.[1];
  if (token !== undefined) {
    history.replaceState(null, "", "/");
    sessionStorage.setItem("session", await post("session", "", token));
  }
  return sessionStorage.getItem("session") ? undefined : post("session", "");
}

export async function attempt<T>(verb: string, words: string[], named: Flags = {}): Promise<Result<T>> {
  const options = Object.entries(named).map(([name, value]) => (value === true ? `--${name}` : `--${name}=${value}`));
  const result = JSON.parse(await post("run", JSON.stringify({ verb, words, options }))) as Result<T>;
  return { ...result, message: result.message.replace(/^wardpostctl: /gm, "").trim() };
}

/** Like `attempt`, but throws if the verb fails. */
export async function run<T>(verb: string, words: string[], options?: Flags): Promise<Result<T>> {
  const result = await attempt<T>(verb, words, options);
  if (result.status) throw new Error(result.message);
  return result;
}

export interface Query<T> {
  /** Absent while loading and after a failure, so that old data never passes for current. */
  data?: T;
  problem: string;
  reload: () => void;
}

interface Settings {
  options?: Flags;
  everyMs?: number;
}

export function useVerb<T>(verb: string, words: string[] = [], { options, everyMs }: Settings = {}): Query<T> {
  const key = JSON.stringify([verb, words, options]);
  const [state, setState] = useState<{ key: string; data?: T; problem: string }>();
  const [round, setRound] = useState(0);
  const reload = (): void => setRound((round) => round + 1);
  useEffect(() => {
    let current = true;
    let timer: number | undefined;
    function settle(data: T | undefined, problem: string, status: number): void {
      if (!current) return;
      setState({ key, data, problem });
      const passing = status === EXIT_TEMPORARY || (status === EXIT_UNAVAILABLE && !data);
      if (everyMs || passing) timer = setTimeout(reload, everyMs ?? RETRY_MS);
    }
    attempt<T>(verb, words, options).then(
      ({ output, message, status }) => settle(output[0], message && explain(message), status),
      (error: unknown) => settle(undefined, explain(error), EXIT_UNAVAILABLE),
    );
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [key, round]);
  return state?.key === key ? { ...state, reload } : { problem: "", reload };
}
