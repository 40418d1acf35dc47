// An app that was installed from a release works with the current servers, updates itself and keeps its store.
// WP_RELEASE names a release other than the latest.

// Only the full suite runs the tests below.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, readdirSync, realpathSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { after, test } from "node:test";

import { Authenticator } from "./authenticator.mjs";
import { Phone, PIN } from "./phone.mjs";
import { BIN, eventually, ROOT, STRICT, Ward } from "./ward.mjs";

const NO_HISTORY = 3;
const CODE = /^(app-\w+\.js|wardpost-\w+\.wasm)$/;
const RELEASE = process.env.WP_RELEASE ?? "0.6.0";
const LEVEL = { "0.2.0": 2, "0.3.0": 3, "0.4.0": 4, "0.5.0": 5, "0.6.0": 6 }[RELEASE];
const expected = []; // The whole conversation.
let ward, ann, released, skipped;
after(() => ward?.stop());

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

test("an installed app of a release outlives the upgrade, updates itself and opens its store whole", async (t) => {
  // This file is also loaded when none of its tests is selected, so the release is built only here.
  const built = spawnSync(join(ROOT, "tools/build-released"), [RELEASE, `${RELEASE}-web`], { encoding: "utf8" });
  skipped = built.status === NO_HISTORY && !STRICT && built.stderr;
  if (skipped) return t.skip(skipped);
  assert.equal(built.status, 0, built.stdout + built.stderr);
  ward = new Ward();
  const current = ward.web;
  released = realpathSync(join(ROOT, `build/released-${RELEASE}-web`));
  assert.equal(codeIn(released).length, 2);
  assert.notDeepEqual(codeIn(released), codeIn(current));

  Object.assign(ward, { bin: join(ROOT, `build/released-${RELEASE}/bin`), web: released });
  await ward.start();
  await ward.staff(["ann", "Ann", "", "", ""], ["cy", "Cy Young", "", "", ""], ["di", "Di Eng", "", "", ""]);
  ann = await Phone.enrolled(ward, "ann");
  const cy = await ward.terminal("cy");
  const di = await ward.terminal("di");

  async function exchange(text) {
    await ann.send(text);
    await ann.status(text, /Delivered|Read/);
    await cy.wardpost("send", "ann", `re: ${text}`);
    expected.push(text, `re: ${text}`);
    await ann.shows(expected);
  }

  await ann.find("Cy Young");
  await ann.attach(join(ROOT, "tests/fuzz/corpus/jpeg/baseline"));
  await ann.page.getByRole("img", { name: "Photo to send" }).waitFor();
  await exchange("left heel");
  // It comes from a third person, because a reply would have to answer it.
  await di.wardpost("send", "ann", "bed 4", "--lane", "stat", "--wait");
  if (LEVEL >= 5) {
    await di.wardpost("send", "ann", "bed 7", "--lane", "urgent", "--wait");
    await ann.openPage("bed 7");
    await ann.tap("Take");
    await ann.status("bed 7", "Taken by you");
    await ann.field.fill("typed on the page");
    await ann.open("Cy Young");
  }
  await ann.installed();

  // The servers and the app that they serve are replaced under the open page.
  await ward.ctl("playground", "down");
  rmSync(ward.app, { recursive: true });
  cpSync(current, ward.app, { recursive: true });
  ward.bin = BIN;
  await ward.ctl("playground", "up");
  const { before, feature_level: level } = await ward.ctl("cluster", "upgrade");
  const { nodes } = await ward.ctl("node", "list");
  assert.deepEqual([before, level], [LEVEL, nodes[0].level_max]);
  await exchange("old app, new servers");
  await runs(ann, released);

  await ward.gateways("kill");
  await ann.send("queued across the update");
  await ann.status("queued across the update", LEVEL >= 5 ? "Sending" : "Queued");
  const draft = LEVEL >= 3 ? "an old draft" : "";
  if (LEVEL >= 5) {
    await ann.field.fill(draft);
    await ann.toList();
    await ann.row("Cy Young").getByText("Draft").waitFor();
  } else if (draft) {
    await ann.field.fill(draft);
    await ann.open("Di Eng");
    await ann.field.fill("typed under the STAT");
    await ann.toList();
    for (const name of ["Cy Young", "Di Eng"]) await ann.row(name).getByText("Draft").waitFor();
  }
  await ann.close();
  await ward.gateways("start");
  await ann.launch();
  await runs(ann, current);
  assert.deepEqual(await cy.texts("ann"), expected, "only the new code can have sent the queued message");
  expected.push("queued across the update");

  await ann.unlock("000000");
  await ann.sees("Wrong PIN");
  await ann.unlock();
  await ann.open("Cy Young");
  await ann.shows(expected);
  assert.equal(await ann.field.inputValue(), draft);
  await ann.page.locator(".photo").click();
  const photo = ann.page.getByRole("dialog").getByRole("img");
  await eventually(async () => assert.deepEqual(await photo.evaluate(({ width, height }) => [width, height]), [24, 16]));
  await ann.tap("Close");
  if (LEVEL >= 5) {
    await ann.lists(["bed 4", "bed 7"]);
    await ann.openPage("bed 7");
    await ann.status("bed 7", "Taken by you");
    assert.equal(await ann.field.inputValue(), "typed on the page");
  } else if (draft) {
    await ann.open("Di Eng");
    assert.equal(await ann.field.inputValue(), "typed under the STAT");
  }
  await ann.openPage("bed 4");
  assert.equal(await ann.field.inputValue(), "");
  await ann.tap("Take");
  await eventually(async () => assert.equal((await di.history("ann"))[0].acknowledged?.person, "ann"));
  await ann.open("Cy Young");
  await exchange("new app");
  assert.deepEqual(await cy.texts("ann"), expected);
  assert.deepEqual(ann.faults, []);
});

test("it can then unlock with a face or finger, and the release still opens its files with the PIN", async (t) => {
  if (skipped) return t.skip(skipped);
  await ann.field.fill("a draft");
  await ann.toList();
  await ann.sees("Draft");
  await Authenticator.attach(ann);
  await ann.tap("Settings");
  await ann.tap("Unlock with face or finger");
  await ann.page.getByLabel("Current PIN").fill(PIN);
  await ann.tap("Use face or finger");
  await ann.button("Stop using face or finger").waitFor();
  await ann.page.reload();
  await ann.open("Cy Young");
  await ann.shows(expected);
  assert.equal(await ann.field.inputValue(), "a draft");

  await ann.close();
  await ward.gateways("kill");
  rmSync(ward.app, { recursive: true });
  cpSync(released, ward.app, { recursive: true });
  await ward.gateways("start");
  // A release that knows biometrics asks for one. Without an authenticator, the browser's own dialog would cover the page.
  await ann.launch("about:blank");
  await Authenticator.attach(ann);
  await ann.page.goto(ward.url);
  await runs(ann, released);
  await ann.unlock();
  await ann.open("Cy Young");
  await ann.shows(expected);
  assert.deepEqual(ann.faults, []);
});
