// Installing the app, and its service worker, without which nothing wakes the phone.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { test } from "node:test";

import { chromium } from "playwright-core";

import { Phone, PHONE } from "./phone.mjs";
import { eventually, ROOT, Ward } from "./ward.mjs";

const TYPES = { ".js": "text/javascript", ".html": "text/html", ".css": "text/css", ".wasm": "application/wasm" };

// Only the full suite runs the tests below.

test("a tab on Android asks once for installation, and keeps the link", async (t) => {
  const ward = new Ward();
  t.after(() => ward.stop());
  await ward.start();
  const [own, shared] = [1, 2].map(() => new Phone(ward, { ...PHONE, inTab: true }));
  await own.launch(await ward.link("ann"));
  await own.sees("Install Wardpost");
  await own.audit();
  await own.page.evaluate(() => {
    window.BeforeInstallPromptEvent.prototype.prompt = async () => dispatchEvent(new Event("appinstalled"));
  });
  await own.tap("Install");
  await own.choosePin("");
  await own.button("New message").waitFor();
  // A phone that was set up in a tab with an earlier release must go on receiving.
  await own.page.evaluate(() => localStorage.clear());
  await own.page.reload();
  await own.button("New message").waitFor();
  await own.close();

  await shared.launch(`${ward.url}?shared`);
  // Chrome's offer to install may come while a finger is on its way to the other button.
  await shared.page.addInitScript(() =>
    addEventListener("beforeinstallprompt", (event) => event.isTrusted && event.stopImmediatePropagation()),
  );
  await shared.page.reload();
  const aimedAt = await shared.button("Continue in the browser").elementHandle();
  await shared.page.evaluate(() => dispatchEvent(new Event("beforeinstallprompt")));
  await shared.button("Install").waitFor();
  assert.equal(await aimedAt.textContent(), "Continue in the browser");
  await aimedAt.click();
  await shared.sees("Nobody is signed in");
  await shared.page.reload();
  await shared.sees("Nobody is signed in");
});

test("a failed first installation is repeated without a reload", async (t) => {
  let broken = true;
  let failures = 0;
  const server = createServer(async ({ url }, response) => {
    const path = url === "/" ? "/index.html" : url;
    const fails = broken && path === "/icon-512.png";
    if (fails) failures++;
    const body = await readFile(join(ROOT, "build/web", path)).catch(() => undefined);
    response.writeHead(body && !fails ? 200 : 404, { "content-type": TYPES[extname(path)] ?? "text/plain" }).end(body);
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const browser = await chromium.launch({
    executablePath: "/usr/bin/chromium",
    args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  });
  t.after(() => browser.close());
  const page = await browser.newPage();
  await page.clock.install();
  await page.goto(`http://127.0.0.1:${server.address().port}/`);
  await eventually(async () =>
    assert.ok(failures > 0 && (await page.evaluate(async () => !(await navigator.serviceWorker.getRegistration())))),
  );
  broken = false;
  await eventually(async () => {
    await page.clock.fastForward(60_000);
    assert.ok(await page.evaluate(async () => !!(await navigator.serviceWorker.getRegistration())?.active));
  });
});
