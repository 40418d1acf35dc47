// A phone for tests/day. Each line of input is a step as a JSON array, and gets a line with `value` or `error`.
import assert from "node:assert/strict";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { PHONE, Phone } from "./phone.mjs";
import { currentSteps } from "./remote-current.mjs";
import { eventually } from "./ward.mjs";

const ward = { folder: process.argv[2], closers: [], browserArgs: [] };
const phone = new Phone(ward, { ...PHONE, viewport: { width: 420, height: 900 }, reducedMotion: "reduce" });

const screens = currentSteps(phone);

const steps = {
  async enrol(link, pin) {
    ward.url = new URL(link).origin;
    await phone.launch(link);
    await phone.choosePin(pin);
    await phone.button("New message").waitFor();
    await phone.installed();
  },

  /** Takes the app that the gateway serves now. */
  async restart(pin) {
    await eventually(async () => {
      assert.ok(await phone.page.evaluate(async () => !!(await (await navigator.serviceWorker.ready).update()).waiting));
    });
    await phone.close();
    await phone.launch();
    await phone.unlock(pin);
    await phone.button("New message").waitFor();
  },

  /** The app locks itself while the other phones are being read. */
  async unlock(pin) {
    if (!(await phone.page.getByLabel("PIN", { exact: true }).isVisible())) return;
    await phone.unlock(pin);
    await phone.page.locator("main .list-pane").waitFor({ state: "attached" });
  },

  faults: () => phone.faults,
};

let failures = 0;
for await (const line of createInterface({ input: process.stdin })) {
  const [step, ...values] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ value: await { ...steps, ...screens }[step](...values) }));
  } catch (error) {
    const path = join(ward.folder, `failure-${++failures}.png`);
    await phone.page?.screenshot({ path }).catch(() => undefined);
    console.log(JSON.stringify({ error: `${error.message.slice(0, 600)} (${path})` }));
  }
}
await phone.close();
