// A playground with staff, and their terminals.
import { execFile } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
export const WAIT_MS = Number(process.env.WP_WEB_WAIT_MS ?? 45_000);
export const BIN = resolve(ROOT, process.env.WP_BUILD ?? "build/release", "bin");

export async function run(program, words, { input, env } = {}) {
  const running = promisify(execFile)(program, words, {
    timeout: 90_000,
    maxBuffer: 1 << 26,
    env: { ...process.env, ...env },
  });
  running.child.stdin.on("error", () => undefined).end(input);
  return (await running).stdout;
}

/** Repeats `check` until it passes. */
export async function eventually(check) {
  for (const end = Date.now() + WAIT_MS; ; await sleep(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

/** The files below `folder` that contain one of `needles`, and how many were searched. */
export function filesWith(folder, needles) {
  const result = { found: [], searched: 0 };
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      const { found, searched } = filesWith(path, needles);
      result.found.push(...found);
      result.searched += searched;
    } else if (entry.isFile()) {
      const bytes = readFileSync(path);
      result.searched++;
      if (needles.some((needle) => bytes.includes(needle))) result.found.push(path);
    }
  }
  return result;
}

const lines = (text) =>
  text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));

export class Ward {
  // Socket paths must be short, and a playground refuses a memory file system.
  folder = mkdtempSync("/var/tmp/wp-web-");
  cluster = join(this.folder, "cluster");
  app = join(this.folder, "app");
  closers = [];
  /** The command prefix that enters the cluster's network namespace, if it has one. */
  inside = [];
  env = {};

  program(name, words) {
    const [first, ...rest] = [...this.inside, join(BIN, name), ...words];
    return run(first, rest, { env: { WARDPOST_WEB: this.app, ...this.env } });
  }

  async start(...options) {
    cpSync(join(ROOT, "build/web"), this.app, { recursive: true });
    this.info = await this.ctl("playground", "up", ...options);
    this.url = this.info.gateways[0].web;
    // WebRTC would use this machine's real network.
    if (this.inside.length === 0) await eventually(() => this.ctl("policy", "set", "direct_path", "off"));
  }

  async stop() {
    for (const close of this.closers) await close();
    if (existsSync(join(this.cluster, "playground.json"))) await this.ctl("playground", "down");
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  async ctl(...words) {
    const output = await this.program("wardpostctl", ["--dir", this.cluster, "--json", ...words]);
    return output && JSON.parse(output);
  }

  /** Each row is user, name, title, department, teams. */
  async staff(...rows) {
    const file = join(this.folder, "staff.csv");
    const quote = (cell) => `"${cell.replaceAll('"', '""')}"`;
    writeFileSync(
      file,
      ["user,name,title,department,teams", ...rows.map((row) => row.map(quote).join(","))].join("\n"),
    );
    await this.ctl("user", "import", file);
  }

  async link(user, ...options) {
    return (await this.ctl("enrol", user, ...options)).web_link;
  }

  async device(user) {
    return `${user}/${(await this.ctl("device", "list", user)).devices[0].device}`;
  }

  /** Kills or starts every gateway. They also serve the app, so without them a phone has no network at all. */
  async gateways(verb) {
    for (const { id } of this.info.gateways) await this.ctl("playground", verb, "--node", id);
  }

  async terminal(user) {
    const home = join(this.folder, "homes", user);
    mkdirSync(join(home, ".."), { recursive: true });
    const wardpost = (...words) => this.program("wardpost", ["--home", home, ...words]);
    await wardpost("enrol", (await this.ctl("enrol", user)).link);
    this.closers.push(() => wardpost("stop"));
    const history = async (peer) => lines(await wardpost("history", peer, "--count", "1000", "-o", "json"));
    return { home, wardpost, history, texts: async (peer) => (await history(peer)).map((message) => message.text) };
  }

  /** Returns a function that publishes a text, or a list of one-line texts, as a new integration. */
  async integration(user) {
    await this.ctl("user", "add", user);
    const { secret } = await this.ctl("device", "add", `${user}/main`);
    const [host, port] = this.info.gateways[0].mqtt.split(":");
    const login = ["-h", host, "-p", port, "-V", "5", "-q", "1", "-u", `${user}/main`, "-P", secret];
    return (to, texts, lane = "routine") =>
      run(
        "mosquitto_pub",
        [...login, "-t", `wp/v1/to/${to}`, "-l", "-D", "publish", "user-property", "wp-priority", lane],
        {
          input: `${[texts].flat().join("\n")}\n`,
        },
      );
  }
}
