// An app that is too old for the cluster is refused, updates itself and keeps its store.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";

import { Phone } from "./phone.mjs";
import { BIN, eventually, ROOT, STRICT, Ward } from "./ward.mjs";

const NO_HISTORY = 3;
const CODE = /^(app-\w+\.js|wardpost-\w+\.wasm)$/;

/** Serves the same app under a new service worker, and marks the open page so that its restart can be seen. */
async function publishVersion(ward, ann) {
  await ann.installed();
  await ann.page.evaluate(() => document.body.classList.add("earlier"));
  await ward.ctl("playground", "down");
  appendFileSync(join(ward.app, "sw.js"), "\n// The next version.\n");
  rmSync(join(ward.app, "sw.js.gz"), { force: true });
  await ward.ctl("playground", "up");
}

const restarts = (ann) => ann.page.locator("body.earlier").waitFor({ state: "detached" });

test("an app in use waits with a new version, offers it before unlocking, and starts it at once when refused", async (t) => {
  const ward = new Ward();
  t.after(() => ward.stop());
  await ward.start();
  await ward.staff(["ann", "Ann", "", "", ""]);
  const ann = await Phone.enrolled(ward, "ann");

  await publishVersion(ward, ann);
  await ann.page.evaluate(() => dispatchEvent(new Event("online")));
  await ann.sees("A new version is ready");
  await ann.tap("Lock");
  await ann.tap("Update Wardpost, then unlock");
  await restarts(ann);
  await ann.unlock();
  await ann.button("New message").waitFor();

  // The servers of tests/rolling.cmake have a level that this app does not know.
  ward.bin = join(ward.folder, "next");
  mkdirSync(ward.bin);
  cpSync(join(BIN, "../next"), ward.bin, { recursive: true });
  cpSync(join(BIN, "wardpostctl"), join(ward.bin, "wardpostctl"));
  await publishVersion(ward, ann);
  await ward.ctl("cluster", "upgrade");
  await restarts(ann);
  await ann.unlock();
  await ann.sees("This version of Wardpost is too old");
  assert.deepEqual(ann.faults, []);
});

// Only the full suite runs the tests below.

/** The script and the device core of a built app. Each name holds the hash of its file. */
function codeIn(folder) {
  const names = readdirSync(folder).sort();
  return names.filter((name) => CODE.test(name));
}

/** Waits until the open page has loaded the code of the app in `folder`. */
function runs(phone, folder) {
  return eventually(async () => {
    const urls = await phone.page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));
    const loaded = new Set(urls.map((url) => basename(url)).filter((name) => CODE.test(name)));
    assert.deepEqual([...loaded].sort(), codeIn(folder));
  });
}

function serve(ward, app) {
  rmSync(ward.app, { recursive: true });
  cpSync(app, ward.app, { recursive: true });
}

/** Starts a release, in whose app Ann has not looked at a message and a STAT. Returns nothing if the test is skipped. */
async function startRelease(t, release) {
  // This file is also loaded when none of its tests is selected, so the release is built only here.
  const built = spawnSync(join(ROOT, "tools/build-released"), [release, `${release}-web`], { encoding: "utf8" });
  if (built.status === NO_HISTORY && !STRICT) return t.skip(built.stderr);
  assert.equal(built.status, 0, built.stdout + built.stderr);
  const ward = new Ward();
  t.after(() => ward.stop());
  const apps = { current: ward.web, released: realpathSync(join(ROOT, `build/released-${release}-web`)) };
  assert.equal(codeIn(apps.released).length, 2);
  assert.notDeepEqual(codeIn(apps.released), codeIn(apps.current));

  Object.assign(ward, { bin: join(ROOT, `build/released-${release}/bin`), web: apps.released });
  await ward.start();
  await ward.staff(["ann", "Ann", "", "", ""], ["cy", "Cy Young", "", "", ""], ["di", "Di Eng", "", "", ""]);
  await ward.ctl("policy", "set", "stat_deadline_s", "3600");
  const ann = await Phone.enrolled(ward, "ann");
  const [cy, di] = [await ward.terminal("cy"), await ward.terminal("di")];
  await cy.wardpost("send", "ann", "unread", "--wait");
  await di.wardpost("send", "ann", "bed 4", "--lane", "stat", "--wait");
  await ann.lists(["bed 4"]);
  await ann.installed();
  return { ward, ann, cy, di, apps };
}

/** Replaces the servers and their app under the open page. The terminals start again in the current version. */
async function upgradeServers({ ward, cy, di, apps }) {
  for (const terminal of [cy, di]) await terminal.wardpost("stop");
  await ward.ctl("playground", "down");
  serve(ward, apps.current);
  ward.bin = BIN;
  await ward.ctl("playground", "up");
}

/** Waits until the cluster has refused Ann's app. Her colleagues then write to her, and she tries to write to Cy. */
async function writeWhileRefused({ ward, ann, cy, di, apps }, picture) {
  const gatewayLog = join(ward.cluster, "gateway-1/log");
  await eventually(() => assert.match(readFileSync(gatewayLog, "utf8"), /ann\/.*reason=version/));
  await runs(ann, apps.released);
  assert.equal((await ward.ctl("device", "list", "ann")).devices[0].outdated, true);
  await cy.wardpost("send", "ann", "waited");
  await di.wardpost("send", "ann", "bed 7", "--lane", "stat");
  await ann.find("Cy Young");
  await ann.send("queued");
  await ann.toList();
  await ann.allBanners();
  await ann.sees("Not connected");
  if (process.env.WP_WEB_PICTURES) await ann.page.screenshot({ path: join(ROOT, `build/screenshots/${picture}.png`) });
  assert.deepEqual((await cy.texts("ann")).sort(), ["unread", "waited"]);
}

async function showsEverything({ ward, ann, cy, di, apps }) {
  await runs(ann, apps.current);
  await ann.unlock();
  await ann.lists(["bed 4", "bed 7"]);
  await ann.open("Cy Young");
  await eventually(async () => assert.deepEqual((await ann.texts()).sort(), ["queued", "unread", "waited"]));
  await eventually(async () => assert.ok((await cy.texts("ann")).includes("queued")));
  for (const page of ["bed 4", "bed 7"]) {
    await ann.openPage(page);
    await ann.tap("Take");
    await eventually(async () => assert.equal((await di.history("ann")).find(({ text }) => text === page).acknowledged?.person, "ann"));
  }
  await eventually(async () => assert.equal((await ward.ctl("device", "list", "ann")).devices[0].outdated, false));
  assert.deepEqual(ann.faults, []);
}

test("the app of 0.5.0 is refused, updates at its next start, and shows every message and STAT", async (t) => {
  const scene = await startRelease(t, "0.5.0");
  if (!scene) return;
  await upgradeServers(scene);
  await writeWhileRefused(scene, "refused-0.5.0");

  await scene.ann.close();
  await scene.ann.launch();

  await showsEverything(scene);
});

test("the app of 0.6.0 works until the level rises, is then refused, updates with a tap, and shows everything", async (t) => {
  const scene = await startRelease(t, "0.6.0");
  if (!scene) return;
  const { ward, ann, di } = scene;
  await upgradeServers(scene);
  await di.wardpost("send", "ann", "old app, new servers", "--wait");
  const { devices } = await ward.ctl("cluster", "upgrade");
  assert.ok(devices.some(({ user, release, waited_for: isWaitedFor }) => user === "ann" && release === "0.6.0" && isWaitedFor));
  await writeWhileRefused(scene, "refused-0.6.0");

  await ann.page.evaluate(() => document.dispatchEvent(new Event("visibilitychange"))); // She takes the phone out.
  await ann.tap("A new version is ready. Restart now");

  await showsEverything(scene);
});

test("until the level rises, the app of 0.6.0 opens what the current one has stored", async (t) => {
  const scene = await startRelease(t, "0.6.0");
  if (!scene) return;
  const { ward, ann, cy, apps } = scene;
  await upgradeServers(scene);
  await ann.close();
  await ann.launch();
  await runs(ann, apps.current);
  await ann.unlock();
  await ann.open("Cy Young");
  await ann.send("new app");
  await eventually(async () => assert.ok((await cy.texts("ann")).includes("new app")));

  await ann.close();
  await ward.gateways("kill");
  serve(ward, apps.released);
  await ward.gateways("start");
  await ann.launch();

  await runs(ann, apps.released);
  await ann.unlock();
  await ann.open("Cy Young");
  await cy.wardpost("send", "ann", "old app");
  await ann.shows(["unread", "new app", "old app"]);
  assert.deepEqual(ann.faults, []);
});
