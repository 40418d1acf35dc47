// Working notifications, so that the manual's pictures lack the warning that a phone will not ring.
import { spawn } from "node:child_process";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { BIN, ROOT, run } from "./ward.mjs";

/** Runs in the page. Chromium subscribes only through its vendor's service, so this asks `window.mockSubscribe` instead. */
export function replacePushManager() {
  if (!window.PushManager) return;
  PushManager.prototype.getSubscription = async () => {
    const kept = JSON.parse(localStorage.getItem("push"));
    const options = { applicationServerKey: Uint8Array.from(kept?.key ?? []).buffer };
    return kept && { options, toJSON: () => kept.json, unsubscribe: async () => localStorage.removeItem("push") };
  };
  PushManager.prototype.subscribe = async function ({ applicationServerKey: [...key] }) {
    localStorage.setItem("push", JSON.stringify({ key, json: await window.mockSubscribe(key) }));
    return this.getSubscription();
  };
}

/** Gives a started ward a push service on loopback. Returns a function that allows notifications on a launched phone. */
export async function startNotifications(ward) {
  const mock = spawn(join(ROOT, "client/web/test/push-service/run"), [ward.folder], { stdio: ["pipe", "pipe", "inherit"] });
  ward.closers.push(() => mock.stdin.end());
  const lines = createInterface({ input: mock.stdout })[Symbol.asyncIterator]();
  const answer = async () => JSON.parse((await lines.next()).value);
  const { host } = await answer();

  const key_file = join(ward.folder, "push.key");
  await run(join(BIN, "wardpostctl"), ["keygen", "push", key_file]);
  const push = { key_file, contact: "mailto:it@ward.example", hosts: host, ca_file: join(ward.folder, "push-ca.pem") };
  appendFileSync(join(ward.cluster, "gateway-1/gateway.yaml"), `push: ${JSON.stringify(push)}\n`);
  await ward.gateways("kill");
  await ward.gateways("start");

  return async ({ context, page }) => {
    await context.exposeFunction("mockSubscribe", (key) => {
      mock.stdin.write(`${JSON.stringify(["subscribe", Buffer.from(key).toString("base64url")])}\n`);
      return answer();
    });
    await context.addInitScript(replacePushManager);
    await page.evaluate(replacePushManager);
    await context.grantPermissions(["notifications"]);
    await page.getByText("This device will not ring").waitFor({ state: "detached" });
  };
}
