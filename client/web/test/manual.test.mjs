// The manual in a browser: the site from disk and from a web server, and the app's Help.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";

import { Phone } from "./phone.mjs";
import { eventually, ROOT, WAIT_MS, Ward } from "./ward.mjs";

const SITE = join(ROOT, "build/manual");
const TYPES = { ".js": "text/javascript", ".html": "text/html", ".css": "text/css", ".svg": "image/svg+xml" };
const ward = new Ward();
let ann, help;

/** Searches from a page in a subfolder, follows the result, and checks that nothing came from outside `base`. */
async function search(base) {
  const context = await ann.context.browser().newContext({ viewport: { width: 1400, height: 900 } });
  context.setDefaultTimeout(WAIT_MS);
  const faults = [];
  context.on("request", (request) => request.url().startsWith(base) || request.url().startsWith("blob:") || faults.push(request.url()));
  context.on("weberror", (event) => faults.push(event.error().message));
  context.on("console", (line) => line.type() === "error" && faults.push(line.text()));
  const page = await context.newPage();
  await page.goto(`${base}/developer/architecture.html`);
  await page.getByRole("textbox", { name: "Search" }).pressSequentially("stat_deadline_s");
  await page.locator('.md-search-result a[href*="reference/policies.html"]').first().click();
  await page.getByRole("heading", { level: 1, name: "Policies" }).first().waitFor();
  await page.locator(".md-header .md-logo").click();
  await page.getByRole("heading", { level: 1, name: "The Wardpost manual" }).waitFor();
  await context.close();
  assert.deepEqual(faults, []);
}

before(async () => {
  await ward.start();
  ann = await Phone.enrolled(ward, "ann", { pin: "" });
  await ann.installed();
});
after(() => ward.stop());

test("Help opens the clinician's guide beside the app", async () => {
  await ann.tap("Settings");
  [help] = await Promise.all([ann.context.waitForEvent("page"), ann.page.getByRole("link", { name: "Help" }).click()]);
  const [, title] = (await readFile(join(ROOT, "docs/clinician/README.md"), "utf8")).match(/^# (.*)/);
  await help.getByRole("heading", { level: 1, name: title }).waitFor();
  await help.locator('nav a[href="help-stat.html"]').click();
  await help.waitForURL("**/help-stat.html");
  assert.ok(await help.evaluate(() => document.images.length > 0 && [...document.images].every((image) => image.naturalWidth > 0)));
  assert.equal(await help.evaluate(() => window.opener), null);
  assert.deepEqual(ann.faults, []);
  const stored = (name) => ann.page.evaluate(async (url) => !!(await caches.match(url)), name);
  assert.deepEqual(await Promise.all(["index.html", "help.html", "help-stat.html", "help.css"].map(stored)), [true, false, false, false]);
});

// Only the full suite runs the tests below.

test("Help can neither run a script of the app's origin nor connect to it", async () => {
  const outcomes = await help.evaluate(async () => {
    const script = Object.assign(document.createElement("script"), { src: "sw.js" });
    const loaded = new Promise((resolve, reject) => Object.assign(script, { onload: resolve, onerror: reject }));
    document.head.append(script);
    return (await Promise.allSettled([loaded, fetch("config.json")])).map(({ status }) => status);
  });
  assert.deepEqual(outcomes, ["rejected", "rejected"]);
});

test("a tap on a notification leads to the app, not to Help", async () => {
  const tap = () =>
    ann.context
      .serviceWorkers()
      .at(-1)
      .evaluate(async () => {
        let result, work;
        self.clients.openWindow = async (url) => void (result = `opens ${new URL(url).pathname}`);
        self.WindowClient.prototype.focus = async function () {
          result = `shows ${new URL(this.url).pathname}`;
        };
        const members = { notification: { data: { kind: "stat" }, close() {} }, waitUntil: (promise) => (work = promise) };
        self.dispatchEvent(Object.assign(new Event("notificationclick"), members));
        await work;
        return result;
      });
  await help.bringToFront();
  assert.equal(await tap(), "shows /");
  await ann.page.close();
  await eventually(async () => assert.equal(await tap(), "opens /"));
});

test("the site is searchable from disk, and loads nothing from outside", () => search(pathToFileURL(SITE).href));

test("the site is searchable in a folder of a web server, and loads nothing from outside", async (t) => {
  const server = createServer(async ({ url }, response) => {
    const path = new URL(url, "http://localhost").pathname.replace("/manual", SITE);
    const body = path.startsWith(SITE) && (await readFile(path).catch(() => undefined));
    response.writeHead(body ? 200 : 404, { "content-type": TYPES[extname(path)] ?? "text/plain" }).end(body || "");
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  await search(`http://127.0.0.1:${server.address().port}/manual`);
});
