// The main journey in Debian's Firefox, which Playwright cannot drive.
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { join } from "node:path";
import { after, test } from "node:test";

import { eventually, ROOT, run, STRICT, WAIT_MS, Ward } from "./ward.mjs";

const FIREFOX = "/usr/bin/firefox-esr";
const DRIVER = join(ROOT, "client/web/test/firefox");
const PIN = "246810";
const skip = !existsSync(FIREFOX) && !STRICT && "Firefox is missing: run make setup";
const ward = new Ward();
after(() => ward.stop());

/** Puppeteer turns off most background requests. The rest go to a proxy that hangs up; only loopback bypasses it. */
async function offlinePreferences() {
  const proxy = createServer((socket) => socket.destroy())
    .listen(0, "127.0.0.1")
    .unref();
  await once(proxy, "listening");
  const { address, port } = proxy.address();
  return {
    "network.proxy.type": 1,
    "network.proxy.http": address,
    "network.proxy.http_port": port,
    "network.proxy.ssl": address,
    "network.proxy.ssl_port": port,
    "network.proxy.allow_bypass": false,
    "network.proxy.failover_direct": false,
    "network.dns.native-is-localhost": true,
    "network.trr.mode": 5, // No DNS over HTTPS.
    "network.captive-portal-service.enabled": false,
    "network.connectivity-service.enabled": false,
    "dom.push.connection.enabled": false,
  };
}

async function launch(url, faults) {
  const home = join(ward.folder, "firefox");
  mkdirSync(home, { recursive: true });
  const browser = await createRequire(`${DRIVER}/`)("puppeteer-core").launch({
    browser: "firefox",
    executablePath: FIREFOX,
    userDataDir: join(home, "profile"),
    env: { ...process.env, HOME: home },
    extraPrefsFirefox: await offlinePreferences(),
    defaultViewport: { width: 500, height: 800 },
    timeout: 4 * WAIT_MS,
  });
  ward.closers.push(() => browser.connected && browser.close());
  const page = await browser.newPage(); // In the first tab the address bar has the focus, so nothing would count as read.
  page.setDefaultTimeout(WAIT_MS);
  page.on("pageerror", (error) => faults.push(error.message));
  await page.goto(url);
  await page.bringToFront();

  const sees = (text) =>
    eventually(async () => {
      const screen = await page.evaluate(() => document.body.innerText);
      assert.ok(screen.includes(text), `"${text}" is not on the screen: ${JSON.stringify(screen)}`);
    });
  const type = async (selector, text) => (await page.waitForSelector(selector)).type(text);
  const click = (selector) => page.locator(selector).click();
  return { browser, page, sees, type, click };
}

// Only the full suite runs the tests below.

test("in Firefox, a nurse enrols, writes, restarts, unlocks and acknowledges a STAT", { skip }, async () => {
  if (!existsSync(join(DRIVER, "node_modules/.package-lock.json"))) await run("env", ["-C", DRIVER, "npm", "ci"]);
  await ward.start();
  await ward.staff(["ann", "Ann Öberg", "Nurse", "ICU", ""], ["cy", "Cy Lindqvist", "Consultant", "Cardiology", ""]);
  const cy = await ward.terminal("cy");
  const faults = [];

  let ann = await launch(await ward.link("ann"), faults);
  await ann.type("label:nth-of-type(1) .pin", PIN);
  await ann.type("label:nth-of-type(2) .pin", `${PIN}\n`);
  await ann.click("nav .primary");
  await ann.type("input[type=search]", "lindq");
  await ann.click(".row ::-p-text(Cy Lindqvist)");
  await ann.type("textarea", "Bed 4 – K 6.1");
  await ann.click("button.send");
  await eventually(async () => assert.deepEqual(await cy.texts("ann"), ["Bed 4 – K 6.1"]));
  await cy.wardpost("send", "ann", "Repeat it, then call +44 20 7946 0958");
  await ann.page.waitForSelector('.message a[href="tel:+442079460958"]');
  await eventually(async () => assert.equal((await cy.history("ann")).at(-1).state, "read"));
  await ann.browser.close();

  await cy.wardpost("send", "ann", "Give calcium now", "--lane", "stat");
  ann = await launch(ward.url, faults);
  await ann.type(".pin", `${PIN}\n`);
  await ann.sees("Give calcium now");
  await ann.click('.answers .primary[aria-disabled="false"]');
  await eventually(async () => assert.equal((await cy.history("ann")).at(-1).acknowledged?.person, "ann"));
  await ann.sees("Taken by you");
  await ann.click(".page .back");
  await ann.click(".row");
  await ann.sees("Bed 4 – K 6.1");
  assert.deepEqual(faults, []);
});
