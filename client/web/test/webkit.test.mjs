// The main journey in Debian's WebKitGTK, the Linux port of Safari's engine. The port lacks synchronous file handles,
// so the device's files are kept in memory here, and the page must not be reloaded.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, test } from "node:test";

import { eventually, STRICT, WAIT_MS, Ward } from "./ward.mjs";
import { DRIVER, ENTER, WebKit } from "./webkit.mjs";

const PIN = "246810";
const skip = !existsSync(DRIVER) && !STRICT && "WebKit is missing: run make setup";
const ward = new Ward();
after(() => ward.stop());

/** Runs in the device's worker, and replaces as much of the origin-private file system as files.ts uses. */
function keepFilesInMemory() {
  class Handle {
    bytes = new Uint8Array();
    getSize() {
      return this.bytes.length;
    }
    read(target, { at }) {
      const part = this.bytes.subarray(at, at + target.length);
      target.set(part);
      return part.length;
    }
    write(source, { at }) {
      if (at + source.length > this.bytes.length) this.truncate(at + source.length);
      this.bytes.set(source, at);
      return source.length;
    }
    truncate(size) {
      const kept = this.bytes.subarray(0, size);
      this.bytes = new Uint8Array(size);
      this.bytes.set(kept);
    }
    flush() {}
  }
  const folder = {
    keys: () => [],
    getDirectoryHandle: async () => folder,
    getFileHandle: async () => ({ createSyncAccessHandle: async () => new Handle() }),
  };
  StorageManager.prototype.getDirectory = async () => folder;
}

/** Runs in the page, because WebDriver does not report a page's errors. */
function collectFaults() {
  const faults = (window.faults = []);
  addEventListener("error", ({ message }) => faults.push(message));
  addEventListener("unhandledrejection", ({ reason }) => faults.push(String(reason)));
  addEventListener("securitypolicyviolation", ({ violatedDirective, blockedURI }) => faults.push(`${violatedDirective} ${blockedURI}`));
}

/** Makes a script in the ward's copy of the app call `prelude` first, and updates the hash that the service worker checks. */
function prepend(pattern, prelude) {
  const read = (name) => readFileSync(join(ward.app, name), "utf8");
  const hash = (text) => createHash("sha256").update(text).digest("base64");
  function write(name, text) {
    writeFileSync(join(ward.app, name), text);
    rmSync(join(ward.app, `${name}.gz`), { force: true });
  }
  const script = readdirSync(ward.app).find((name) => pattern.test(name));
  const original = read(script);
  const patched = `"use strict";(${prelude})();${original}`;
  write(script, patched);
  write("sw.js", read("sw.js").replace(hash(original), hash(patched)));
}

/** Runs in the page, and returns a red JPEG in base64. */
function redPhoto() {
  const canvas = Object.assign(document.createElement("canvas"), { width: 320, height: 240 });
  Object.assign(canvas.getContext("2d"), { fillStyle: "red" }).fillRect(0, 0, canvas.width, canvas.height);
  return canvas.toDataURL("image/jpeg").split(",")[1];
}

function isRed(canvas) {
  const [red, green] = canvas.getContext("2d").getImageData(canvas.width / 2, canvas.height / 2, 1, 1).data;
  return red > 240 && green < 15;
}

/** `wardpost send` takes no photo, so this asks the terminal's agent (docs/reference/agent.md). */
async function sendPhoto(terminal, to, photo) {
  const socket = connect({ path: join(terminal.home, "agent.sock"), signal: AbortSignal.timeout(WAIT_MS) });
  socket.write(`${JSON.stringify({ n: 1, do: "send", to, photo })}\n`);
  const [reply] = await once(createInterface(socket), "line");
  socket.destroy();
  assert.equal(JSON.parse(reply).error, undefined, reply);
}

// Only the full suite runs the tests below.

test("in WebKit, a nurse enrols, writes, exchanges photos, unlocks and takes a STAT", { skip }, async () => {
  await ward.start();
  prepend(/^worker-\w+\.js$/, keepFilesInMemory);
  prepend(/^app-\w+\.js$/, collectFaults);
  await ward.staff(["ann", "Ann Öberg", "Nurse", "ICU", ""], ["cy", "Cy Lindqvist", "Consultant", "Cardiology", ""]);
  const cy = await ward.terminal("cy");
  const latest = async () => (await cy.history("ann")).at(-1);

  const ann = await WebKit.launch(ward, await ward.link("ann"));
  await ann.type("label:nth-of-type(1) .pin", PIN);
  await ann.type("label:nth-of-type(2) .pin", PIN + ENTER);
  await ann.click("nav .primary");
  await ann.type("input[type=search]", "lindq");
  await ann.click('//*[contains(concat(" ", @class, " "), " row ")][contains(., "Cy Lindqvist")]');
  await ann.type("textarea", "Bed 4 – K 6.1");
  await ann.click("button.send");
  await eventually(async () => assert.deepEqual(await cy.texts("ann"), ["Bed 4 – K 6.1"]));
  await cy.wardpost("send", "ann", "Repeat it, then call +44 20 7946 0958");
  await ann.waitFor('.message a[href="tel:+442079460958"]');
  await eventually(async () => assert.equal((await latest()).state, "read"));

  const photo = await ann.evaluate(redPhoto);
  await sendPhoto(cy, "ann", photo);
  await ann.waitFor(".photo canvas[data-drawn]", isRed);
  await ann.click(".photo");
  await ann.waitFor("dialog[open] canvas[data-drawn]", isRed);
  await ann.click('//dialog[@open]//button[@aria-label="Close" or normalize-space()="Close"]');
  await ann.waitFor("body:not(:has(dialog[open]))");

  const file = join(ward.folder, "heel.jpg");
  writeFileSync(file, photo, "base64");
  await ann.type('input[aria-label="Choose a photo"]', file);
  await ann.waitFor('canvas[aria-label="Photo to send"][data-drawn]', isRed);
  await ann.type("textarea", "Left heel");
  await ann.click("button.send");
  await eventually(async () => {
    const { text, photo } = await latest();
    assert.deepEqual([text, photo?.width, photo?.height], ["Left heel", 320, 240]);
  });

  await ann.click(".back");
  await ann.click('button[aria-label="Lock"]');
  await ann.waitFor(".pin");
  assert.doesNotMatch(await ann.evaluate(() => document.body.innerText), /Left heel/);
  await ann.type(".pin", PIN + ENTER);
  await ann.sees("Left heel");

  await cy.wardpost("send", "ann", "Give calcium now", "--lane", "stat");
  await ann.sees("Give calcium now");
  await ann.click('.answers .primary[aria-disabled="false"]');
  await eventually(async () => assert.equal((await latest()).acknowledged?.person, "ann"));
  await ann.sees("Taken by you");
  await ann.waitFor("body", () => navigator.serviceWorker.controller !== null);
  assert.deepEqual(await ann.evaluate(() => window.faults), []);
});
