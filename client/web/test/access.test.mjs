// Enrolment, the PIN, and remote lock and wipe.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { devices } from "playwright-core";

import { Phone, PHONE, PIN } from "./phone.mjs";
import { eventually, run, Ward } from "./ward.mjs";

const ward = new Ward();
let ann, cy, annLink;

async function visit(url, options) {
  const phone = new Phone(ward, options);
  await phone.launch(url);
  return phone;
}

async function hides(phone, text) {
  assert.ok(!(await phone.page.content()).includes(text));
}

/** Writes a video of a QR code for Chromium's fake camera. */
async function film(link) {
  const rows = (await run("qrencode", ["-t", "ASCII", "-m", "4", "-o", "-", link])).split("\n").filter(Boolean);
  const side = rows.length * 6;
  const luma = Buffer.alloc(side * side).map((_, at) =>
    rows[Math.floor(at / side / 6)][2 * Math.floor((at % side) / 6)] === "#" ? 16 : 235,
  );
  const file = join(ward.folder, "camera.y4m");
  const header = `YUV4MPEG2 W${side} H${side} F10:1 Ip A1:1 C420jpeg\nFRAME\n`;
  writeFileSync(file, Buffer.concat([Buffer.from(header), luma, Buffer.alloc((side * side) / 2, 128)]));
  return ["--use-fake-ui-for-media-stream", "--use-fake-device-for-media-stream", `--use-file-for-fake-video-capture=${file}`];
}

before(async () => {
  await ward.start();
  cy = await ward.terminal("cy");
  annLink = await ward.link("ann");
});
after(() => ward.stop());

test("an iPhone's browser tab does not use up the link", async () => {
  const tab = await visit(annLink, { ...PHONE, inTab: true, userAgent: devices["iPhone 13"].userAgent });
  await tab.sees("Add Wardpost to your Home Screen");
  await tab.audit();
  await tab.close();
  assert.deepEqual((await ward.ctl("device", "list", "ann")).devices, []);
});

test("a scanned QR code enrols, with a PIN of at least six characters", async () => {
  ann = await visit(ward.url, { ...PHONE, args: await film(annLink) });
  await ann.sees("Welcome");
  await ann.audit();
  await ann.tap("Scan QR code");
  await ann.choosePin("12345");
  await ann.sees("must have at least 6 characters");
  await ann.audit();
  await ann.choosePin(PIN);
  await ann.button("New message").waitFor();
  await cy.wardpost("send", "ann", "secret one");
  await ann.sees("secret one");
});

// Only the full suite runs the tests below.

test("opening the link again leads to the messages", async () => {
  await ann.page.goto(annLink);
  await ann.sees("already set up");
  assert.equal(new URL(ann.page.url()).hash, "");
  await ann.audit();
  await ann.tap("Open messages");
  await ann.sees("secret one");
});

test("a broken, used or expired link gets a clear message", async () => {
  const expired = await ward.link("old", "--valid", "1s");
  const phone = await visit(annLink.slice(0, -60));
  await phone.sees("link is invalid or incomplete");
  await sleep(1500);
  for (const [link, message] of [
    [annLink, "already been used"],
    [expired, "has expired"],
  ]) {
    await phone.page.getByLabel("paste your link").fill(`<${link}>.`);
    await phone.tap("Continue");
    await phone.choosePin(PIN);
    await phone.sees(message);
  }
  await phone.audit();
  await phone.close();
});

test("an unsupported browser gets a clear message", async () => {
  const phone = await visit("about:blank");
  await phone.context.addInitScript(() => delete StorageManager.prototype.getDirectory);
  await phone.page.goto(ward.url);
  await phone.sees("This browser cannot run Wardpost");
  await phone.audit();
  await phone.close();
});

test("inactivity locks the screen, keeps the draft, and still announces a STAT", async () => {
  await ann.open("cy");
  await ann.field.fill("half a thought");
  await ann.page.evaluate(() => {
    const now = Date.now;
    Date.now = () => now() + 301_000;
  });
  await ann.sees("Enter your PIN");
  await cy.wardpost("send", "ann", "secret two", "--lane", "stat");
  await ann.sees("A STAT is waiting for you");
  await hides(ann, "secret");
  await ann.unlock("000000");
  await ann.sees("Wrong PIN");
  await ann.audit();
  await eventually(async () => assert.equal((await cy.history("ann")).at(-1).state, "delivered"));
  await ann.unlock();
  await ann.shows(["secret one"]);
  await ann.pageRow("secret two").waitFor();
  assert.equal(await ann.field.inputValue(), "half a thought");
});

test("after three wrong PINs only the cluster can unlock, also after a reload", async () => {
  await ann.toList();
  await ann.installed();
  await ward.gateways("kill");
  await ann.tap("Lock");
  for (const pin of ["111111", "222222", "333333"]) {
    await ann.unlock(pin);
    await ann.page.waitForFunction(() => document.querySelector(".pin").value === "");
  }
  await ann.sees("Messages arrive once you unlock");
  await ann.page.reload();
  await ann.unlock();
  await ann.sees("must reach the hospital's servers");
  await ward.gateways("start");
  await ann.unlock();
  await ann.sees("secret two");
});

test("a remote lock closes the app until it is lifted, and a wipe for good", async () => {
  const device = await ward.device("ann");
  await ward.ctl("device", "lock", device);
  await ann.sees("This device is locked");
  await hides(ann, "secret");
  await ann.audit();
  await ward.ctl("device", "unlock", device);
  await ann.unlock();
  await ann.sees("secret two");

  await ann.open("cy");
  assert.equal(await ann.field.inputValue(), "half a thought");
  await ann.toList();

  await ward.ctl("policy", "set", "wipe_admins", "one");
  await ward.ctl("device", "wipe", device);
  await ann.sees("This device was wiped");
  await ward.gateways("kill");
  await ann.page.reload();
  await ann.unlock();
  await ann.sees("must reach the hospital's servers");
  await ward.gateways("start");
  await ann.unlock();
  await ann.sees("This device was wiped");

  await ann.page.goto(await ward.link("ann", "--replace"));
  await ann.tap("Start again with this link");
  await ann.tap("Erase and start again");
  await ann.choosePin(PIN);
  // The open STAT follows to the new device. Nothing else is left of the old one.
  await ann.sees("secret two");
  await ann.find("cy");
  await ann.pageRow("secret two").waitFor();
  await ann.shows([]);
  assert.equal(await ann.field.inputValue(), "");
  await ann.tap("Take");
  await eventually(async () => assert.equal((await cy.history("ann")).at(-1).acknowledged?.person, "ann"));
});

test("a store that something else holds open is reported, and kept", async () => {
  const other = await ann.context.newPage();
  await other.goto(new URL("sw.js", ward.url).href);
  await ann.page.goto("about:blank");
  await eventually(() =>
    other.evaluate(async () => {
      const { value: folder } = await (await navigator.storage.getDirectory()).values().next();
      window.held = await (await folder.getFileHandle("store.db")).createWritable();
    }),
  );
  await ann.page.goto(ward.url);
  await ann.sees("restart the browser");
  await other.evaluate(() => window.held.abort());
  await other.close();
  await ann.tap("Try again");
  await ann.unlock();
  await ann.sees("secret two");
});

test("a store that the browser deleted under the open app is reported, and can be set up again", async () => {
  const session = await ann.context.newCDPSession(ann.page);
  await session.send("Storage.clearDataForOrigin", {
    origin: new URL(ward.url).origin,
    storageTypes: "file_systems,indexeddb",
  });
  await ann.page.goto("about:blank");
  await ann.page.goto(ward.url);
  await ann.sees("has deleted Wardpost's data");
  await ann.page.goto(await ward.link("ann", "--replace"));
  await ann.choosePin(PIN);
  await ann.sees("No messages yet");
  await ann.page.reload();
  await ann.unlock();
  await ann.sees("No messages yet");
});

test("a policy can require a PIN, which can then be changed", async () => {
  await ward.ctl("policy", "set", "pin_required", "on");
  const ben = await visit(await ward.link("ben"));
  await ben.choosePin("");
  await ben.sees("requires a PIN");
  await ben.choosePin(PIN);
  await ben.tap("Settings");
  await ben.tap("Change PIN");
  await ben.page.getByLabel("Current PIN").fill(PIN);
  await ben.choosePin("13579135");
  await ben.sees("new PIN is saved");
  await ben.page.reload();
  await ben.unlock("13579135");
  await ben.button("New message").waitFor();
});
