// Ann's and Bob's browsers and a playground, each in its own network namespace (tests/e2e/netns.py).
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { Phone, PHONE } from "./phone.mjs";
import { ROOT, run, Ward } from "./ward.mjs";

const CLUSTER = "10.78.0.1";
const ADDRESSES = { cluster: CLUSTER, ann: "10.78.0.2", bob: "10.78.0.3" };
// A playground listens on loopback. This lets the phones reach it from their own addresses.
const FORWARD = `add table ip inward; add chain ip inward in { type nat hook prerouting priority -100; };
  add rule ip inward in ip protocol tcp dnat to 127.0.0.1`;
const NO_MULTICAST = `add table inet multicast; add chain inet multicast in { type filter hook input priority 0; };
  add rule inet multicast in ip daddr 224.0.0.0/4 drop; add rule inet multicast in udp dport 5353 drop`;

/** Runs in the page. A test can delay or change what the app sends to its peer, and see what was shown when. */
function instrument() {
  const probe = (window.probe = { delayMs: 0, change: (piece) => [piece], sent: 0, shown: {}, notes: [] });
  const { send } = RTCDataChannel.prototype;
  let queue = Promise.resolve();
  RTCDataChannel.prototype.send = function (piece) {
    const due = probe.delayMs && new Promise((resolve) => setTimeout(resolve, probe.delayMs));
    const pieces = probe.change(piece);
    probe.sent++;
    probe.channel = this;
    queue = queue.then(() => due).then(() => this.readyState === "open" && pieces.forEach((one) => send.call(this, one)));
  };
  new MutationObserver((changes) => {
    for (const node of changes.flatMap(({ addedNodes }) => [...addedNodes])) {
      if (/Check with the sender|not be decrypted/.test(node.textContent)) probe.notes.push(node.textContent);
      if (node.matches?.(".message")) probe.shown[node.querySelector(".text")?.textContent] = Date.now();
    }
  }).observe(document.body, { childList: true, subtree: true });
}

/** Sends texts faster than Playwright can type. Returns when it began. */
export const burst = (phone, texts) =>
  phone.page.evaluate((all) => {
    const began = Date.now();
    const field = document.querySelector("textarea");
    for (const text of all) {
      field.value = text;
      field.dispatchEvent(new Event("input"));
      document.querySelector(".send").click();
    }
    return began;
  }, texts);

export class Pair {
  #lab = spawn("/usr/bin/python3", [join(ROOT, "tests/e2e/netns_remote.py")], { stdio: ["pipe", "pipe", "inherit"] });
  #ended = once(this.#lab, "exit");
  #replies = createInterface(this.#lab.stdout)[Symbol.asyncIterator]();
  /** Resolves to the reason if this machine allows no namespaces. */
  refused = this.#reply().then(({ refused }) => refused);

  async #reply() {
    return JSON.parse((await this.#replies.next()).value);
  }

  /** Calls a method of netns.Lab. */
  lab(...call) {
    this.#lab.stdin.write(`${JSON.stringify(call)}\n`);
    return this.#reply();
  }

  /** Afterwards both have the conversation open. Multicast is blocked throughout. */
  async start() {
    if (await this.refused) throw new Error(`no network namespaces: ${await this.refused}`);
    const ward = (this.ward = new Ward());
    let inside;
    for (const machine of Object.entries(ADDRESSES)) inside = await this.lab("machine", ...machine);
    await this.lab("inside", "cluster", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet");
    await this.lab("inside", "cluster", "nft", FORWARD);
    ward.inside = inside.cluster;
    await ward.start("--gateways", "2");
    for (const user of ["ann", "bob"]) {
      await this.lab("inside", user, "ip", "route", "add", "default", "via", CLUSTER);
      await this.lab("inside", user, "nft", NO_MULTICAST);
      // A late IPv6 address would make Chromium abort its requests.
      await this.lab("inside", user, "ip", "-6", "address", "flush", "dev", "eth0");
      const executablePath = join(ward.folder, `chromium-${user}`);
      writeFileSync(executablePath, `#!/bin/sh\nexec ${inside[user].join(" ")} /usr/bin/chromium "$@"\n`, { mode: 0o700 });
      const args = [`--host-resolver-rules=MAP localhost ${CLUSTER},MAP 127.0.0.1 ${CLUSTER}`];
      this[user] = await Phone.enrolled(ward, user, { pin: "", options: { ...PHONE, executablePath, args } });
      await this[user].page.evaluate(instrument);
    }
    await this.ann.find("bob");
    await this.ann.send("hello");
    await this.bob.open("ann");
  }

  async stop() {
    try {
      await this.ward?.stop();
    } finally {
      this.#lab.stdin.end();
      await this.#ended;
    }
  }

  /** Waits until both have a working channel, or neither has. */
  async linked(direct = true) {
    for (const { page } of [this.ann, this.bob]) await page.locator(`.conversation[data-direct=${direct}]`).waitFor();
  }

  /** Opening a conversation ends the wait between attempts to connect. */
  async reopen() {
    await this.ann.open("bob");
    await this.bob.open("ann");
  }

  /** Returns the milliseconds from Ann's tap until the text is in Bob's page. */
  async deliver(text) {
    const began = await burst(this.ann, [text]);
    const shown = await this.bob.page.waitForFunction((key) => window.probe.shown[key], text, { polling: 100 });
    return (await shown.jsonValue()) - began;
  }

  async metric(name) {
    const [first, ...rest] = this.ward.inside;
    const script = "fetch(process.argv[1]).then((reply) => reply.text()).then(console.log)";
    const text = await run(first, [...rest, process.execPath, "-e", script, `http://${this.ward.info.routers[0].management}/metrics`]);
    return Number(text.match(new RegExp(`^wardpost_router_direct_${name}_total\\S* (\\d+)`, "m"))[1]);
  }
}
