// A playground with staff, and their terminals.
import { execFile, spawn } from "node:child_process";
import { createHash, randomInt, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
export const WAIT_MS = Number(process.env.WP_WEB_WAIT_MS ?? 45_000);
export const BIN = resolve(ROOT, process.env.WP_BUILD ?? "build/release", "bin");
/** Whether a test fails, and is not skipped, if the machine lacks what it needs. */
export const STRICT = ["ci", "full", "soak"].includes(process.env.WP_EFFORT);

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

/** A running browser or router may delete a file or folder after it was listed. */
function unlessDeleted(read) {
  try {
    return read();
  } catch (error) {
    if (error.code !== "ENOENT") throw error;
    return undefined;
  }
}

/** The files below `folder` that contain one of `needles`, and how many were searched. */
export function filesWith(folder, needles) {
  const result = { found: [], searched: 0 };
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      const { found = [], searched = 0 } = unlessDeleted(() => filesWith(path, needles)) ?? {};
      result.found.push(...found);
      result.searched += searched;
    } else if (entry.isFile()) {
      const bytes = unlessDeleted(() => readFileSync(path));
      if (!bytes) continue;
      result.searched++;
      if (needles.some((needle) => bytes.includes(needle))) result.found.push(path);
    }
  }
  return result;
}

/** The argument that makes Chromium trust the key of a certificate. */
export function trusting(certificate) {
  const key = new X509Certificate(readFileSync(certificate)).publicKey.export({ type: "spki", format: "der" });
  return `--ignore-certificate-errors-spki-list=${createHash("sha256").update(key).digest("base64")}`;
}

/**
 * Keeps playgrounds from picking these ports until this process ends, and tells whether nobody else had claimed one.
 * A claim is an abstract socket, which the Node.js of Debian 12 cannot name.
 */
async function claim(...ports) {
  const holder = spawn("/usr/bin/python3", [join(ROOT, "tests/e2e/port_claims.py"), ...ports], { stdio: ["pipe", "pipe", "inherit"] });
  const [answer] = await once(holder.stdout, "data");
  for (const handle of [holder, holder.stdin, holder.stdout]) handle.unref();
  return JSON.parse(answer);
}

/** A port that stays free: no playground picks it, and it is below those of outgoing connections. */
export const sparePort = () =>
  eventually(async () => {
    const port = randomInt(10_240, 32_768);
    if (!(await claim(port))) throw new Error(`port ${port} is claimed`);
    const probe = createServer().listen(port, "127.0.0.1");
    await once(probe, "listening");
    await once(probe.close(), "close");
    return port;
  });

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
  /** What a browser needs in order to trust the cluster. */
  browserArgs = [];
  /** The folders of the programs, and of the app that `start` serves. */
  bin = BIN;
  web = join(ROOT, "build/web");

  program(name, words) {
    const [first, ...rest] = [...this.inside, join(this.bin, name), ...words];
    return run(first, rest, { env: { WARDPOST_WEB: this.app, ...this.env } });
  }

  async start(...options) {
    cpSync(this.web, this.app, { recursive: true });
    this.info = await this.ctl("playground", "up", ...options);
    await this.claimPorts();
    this.url = this.info.gateways[0].web;
    // WebRTC would use this machine's real network.
    if (this.inside.length === 0) await eventually(() => this.ctl("policy", "set", "direct_path", "off"));
  }

  /** Keeps other playgrounds from picking the ports while a server is down. */
  async claimPorts() {
    const portOf = (endpoint) => Number(endpoint.split(":").at(-1));
    const ports = [...this.info.routers, ...this.info.gateways].flatMap((node) => [
      ...[node.management, node.mqtt, node.mqtts, node.ws, node.wss, node.web].filter(Boolean).map(portOf),
      ...Array.from({ length: node.fabric ? this.info.reactors : 0 }, (_, reactor) => portOf(node.fabric) + reactor),
    ]);
    await claim(...ports);
  }

  /** Changes the configuration of the first gateway, and restarts it. */
  async reconfigure(edit) {
    const file = join(this.cluster, "gateway-1/gateway.yaml");
    writeFileSync(file, edit(readFileSync(file, "utf8")));
    for (const verb of ["kill", "start"]) await this.ctl("playground", verb, "--node", "gateway-1");
  }

  /**
   * Serves over https and wss, with the sections `listen`, `tls` and `web` that `cluster init` writes. Only their
   * addresses and paths change. `tls.client_ca` and a plain MQTT listener are added for integrations.
   */
  async useInstalledConfiguration() {
    const inventory = join(this.folder, "inventory.yaml");
    const machines = ["router", "gateway"].map((role) => ({ name: `${role}-1`, role, address: "127.0.0.1" }));
    writeFileSync(inventory, `public_name: localhost\nmachines: ${JSON.stringify(machines)}\n`);
    await this.program("wardpostctl", ["cluster", "init", inventory]);
    const { files } = JSON.parse(readFileSync(join(this.folder, "wardpost-cluster/gateway-1.bundle")));
    const { mqtt, mqtts, wss } = this.info.gateways[0];
    const { port } = new URL(this.url);
    const sections = /^(listen|tls|web):\n( .*\n)*/gm;
    const installed = files["gateway.yaml"]
      .match(sections)
      .join("")
      .replace(/:(8883|8443|443)\b/g, (_, old) => `:${{ 8883: mqtts, 8443: wss }[old]?.split(":")[1] ?? port}`)
      .replaceAll(/0\.0\.0\.0|\[::]/g, "127.0.0.1")
      .replaceAll("/etc/wardpost/gateway-", join(this.cluster, "gateway-1/"))
      .replace("/usr/share/wardpost/web", this.app)
      .replace("listen:\n", `$&  mqtt: '${mqtt}'\n`);
    await this.reconfigure((own) => own.replace(sections, "") + installed.replace("tls:\n", `$&${own.match(/^ {2}client_ca: .*\n/m)[0]}`));
    this.url = `https://localhost:${port}/`;
    this.browserArgs = [trusting(join(this.cluster, "gateway-1/tls.pem"))];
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
    writeFileSync(file, ["user,name,title,department,teams", ...rows.map((row) => row.map(quote).join(","))].join("\n"));
    await this.ctl("user", "import", file);
  }

  async link(user, ...options) {
    const link = new URL((await this.ctl("enrol", user, ...options)).web_link);
    link.protocol = new URL(this.url).protocol;
    return link.href;
  }

  async device(user) {
    return `${user}/${(await this.ctl("device", "list", user)).devices[0].device}`;
  }

  /** Kills or starts every gateway. They also serve the app, so without them a phone has no network at all. */
  async gateways(verb) {
    for (const { id } of this.info.gateways) await this.ctl("playground", verb, "--node", id);
  }

  async terminal(user) {
    mkdirSync(join(this.folder, "homes"), { recursive: true });
    const terminal = this.enrolledTerminal(user);
    await terminal.wardpost("enrol", (await this.ctl("enrol", user)).link);
    return terminal;
  }

  /** The terminal whose files are in `homes`. Its first command starts it. */
  enrolledTerminal(user) {
    const home = join(this.folder, "homes", user);
    const wardpost = (...words) => this.program("wardpost", ["--home", home, ...words]);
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
    return (to, texts, lane = "routine", alert = "") =>
      run(
        "mosquitto_pub",
        [
          ...login,
          ...(alert ? ["-D", "publish", "user-property", "wp-alert", alert] : []),
          "-t",
          to.startsWith("%") ? `wp/v1/role/${to.slice(1)}` : `wp/v1/to/${to}`,
          "-l",
          "-D",
          "publish",
          "user-property",
          "wp-priority",
          lane,
        ],
        {
          input: `${[texts].flat().join("\n")}\n`,
        },
      );
  }
}
