// Unlocking with a face or finger, the idle time, and the page while it is hidden.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { offeredBiometric } from "./authenticator.mjs";
import { PIN } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const NEW_PIN = "13579135";
const FAILED = "did not unlock Wardpost. Enter your PIN";
const ward = new Ward();
let ann, authenticator;

const opened = () => ann.sees("secret one");
const closed = async () => assert.ok(!(await ann.page.content()).includes("secret one"));
const hide = (value) =>
  ann.page.evaluate((hidden) => {
    Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  }, value);
const passTime = (seconds) =>
  ann.page.evaluate((ms) => {
    const now = Date.now;
    Date.now = () => now() + ms;
  }, seconds * 1000);

async function turnOn(pin) {
  await ann.page.getByLabel("Current PIN").fill(pin);
  await ann.tap("Use face or finger");
}

before(async () => {
  await ward.start();
  await ward.ctl("policy", "set", "idle_lock_s", "7200");
  const cy = await ward.terminal("cy");
  [ann, authenticator] = await offeredBiometric(ward, "ann");
  await cy.wardpost("send", "ann", "secret one");
});
after(() => ward.stop());

test("a face or finger is offered at enrolment, and unlocks after a restart without a tap", async () => {
  await ann.audit();
  await ann.tap("Use face or finger");
  await opened();
  await ann.installed();
  const before = authenticator.assertions;
  await ann.page.reload();
  await opened();
  await eventually(() => assert.equal(authenticator.assertions, before + 1));
});

// Only the full suite runs the tests below.

test("the padlock waits for a tap, and a return after the policy's idle time prompts", async () => {
  const before = authenticator.assertions;
  await ann.tap("Lock");
  await ann.sees("Unlock Wardpost");
  await ann.audit();
  await closed();
  await ann.tap("Use face or finger");
  await opened();
  await eventually(() => assert.equal(authenticator.assertions, before + 1));

  await ann.tap("Settings");
  await ann.sees("After 120 minutes without use");
  await passTime(3600);
  await hide(true);
  const opacities = () => ["#app", "dialog"].map((part) => getComputedStyle(document.querySelector(part)).opacity);
  assert.deepEqual(await ann.page.evaluate(opacities), ["0", "0"]);
  await hide(false);
  assert.deepEqual(await ann.page.evaluate(opacities), ["1", "1"]);

  await hide(true);
  await passTime(7200);
  await ann.sees("Unlock Wardpost");
  await hide(false);
  await opened();
  await eventually(() => assert.equal(authenticator.assertions, before + 2));
});

test("it outlasts a change of PIN, and a failing or lost authenticator falls back to the PIN", async () => {
  await ann.tap("Settings");
  await ann.tap("Change PIN");
  await ann.page.getByLabel("Current PIN").fill(PIN);
  await ann.choosePin(NEW_PIN);
  await ann.sees("new PIN is saved");

  await authenticator.call("setResponseOverrideBits", { isBadUV: true });
  await ann.page.reload();
  await ann.sees(FAILED);
  await ann.audit();
  await closed();
  await authenticator.call("setResponseOverrideBits", { isBadUV: false });
  await ann.tap("Use face or finger");
  await opened();

  for (const fail of [() => authenticator.call("setUserVerified", { isUserVerified: false }), () => authenticator.replace()]) {
    await fail();
    await ann.page.reload();
    await ann.sees(FAILED);
    await ann.unlock(NEW_PIN);
    await opened();
  }
});

test("the settings turn it off, and on with the PIN and an authenticator that has PRF", async () => {
  await ann.tap("Settings");
  await ann.tap("Stop using face or finger");
  await authenticator.replace({ hasPrf: false });
  await ann.tap("Unlock with face or finger");
  await turnOn(NEW_PIN);
  await ann.sees("This device cannot unlock Wardpost with a face or finger");
  await ann.audit();
  await ann.page.reload();
  await ann.sees("Enter your PIN");
  assert.equal(await ann.button("Use face or finger").count(), 0);
  await ann.unlock(NEW_PIN);

  await authenticator.replace();
  await ann.tap("Settings");
  await ann.tap("Unlock with face or finger");
  await turnOn(PIN);
  await ann.sees("Wrong PIN");
  await turnOn(NEW_PIN);
  await ann.button("Stop using face or finger").waitFor();
  await ann.page.reload();
  await opened();
});

test("after a wipe, a face or finger opens nothing", async () => {
  await ward.ctl("policy", "set", "wipe_admins", "one");
  await ward.ctl("device", "wipe", await ward.device("ann"));
  await ann.sees("This device was wiped");
  await ann.page.addInitScript(() => {
    const look = () => (window.wasOpen ||= document.querySelector(".home") !== null);
    new MutationObserver(look).observe(document, { childList: true, subtree: true });
  });
  const before = authenticator.assertions;
  await ann.page.reload();
  await ann.sees("This device was wiped");
  await eventually(() => assert.equal(authenticator.assertions, before + 1));
  assert.equal(await ann.page.evaluate(() => window.wasOpen), false);
});
