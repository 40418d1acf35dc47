// A nurse's sessions on shared phones: overtime, a flat battery, two devices at once, and the help desk.
// WP_SCREENSHOTS names a folder for its screens.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";

import { Phone } from "./phone.mjs";
import { SharedPhone } from "./shift.mjs";
import { SignOn } from "./sign-on.mjs";
import { BIN, eventually, Ward } from "./ward.mjs";

const [ANNIKA, BEATRIZ, DOCTOR] = ["Annika Lee", "Beatriz Sol", "Omar Haddad"];
const CHAT = "Is the Okonjo chart with you?";
const DRAFT = "Half a thought about Pemberton";

const ward = new Ward();
let signOn, one, two, omar;

const account = () => ward.ctl("device", "list", "annika");
const sessions = (count) => eventually(async () => assert.equal((await account()).devices.length, count));
const endSession = (phone) => phone.page.getByRole("button", { name: /^End session: / });

async function inspect(phone, name) {
  await phone.audit();
  if (process.env.WP_SCREENSHOTS) await phone.page.screenshot({ path: `${process.env.WP_SCREENSHOTS}/${name}.png` });
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["annika", ANNIKA, "Nurse", "Ward 4", ""],
    ["beatriz", BEATRIZ, "Nurse", "Ward 4", ""],
    ["omar", DOCTOR, "Registrar", "Cardiology", ""],
  );
  await ward.ctl("policy", "set", "history_hours", "72");
  await ward.ctl("policy", "set", "shift_hours", "13");
  signOn = await SignOn.start(ward, ["annika", "beatriz"]);
  [one, two] = [new SharedPhone(ward), new SharedPhone(ward)];
  [omar] = await Promise.all([ward.terminal("omar"), one.launch(`${ward.url}?shared`), two.launch(`${ward.url}?shared`)]);
});
after(() => ward.stop());

test("overtime: she signs in again and keeps her PIN, messages and draft, while a colleague's sign-in opens nothing", async () => {
  await one.useCard("annika", ANNIKA, 600);
  await one.sees(/This session ends at \d\d:\d\d/);
  await eventually(() => assert.ok(one.rings > 0));
  await omar.wardpost("send", "annika", CHAT);
  await one.open(DOCTOR);
  await one.field.fill(DRAFT);
  await one.toList();
  await inspect(one, "warning");
  const [before] = (await account()).devices;

  await one.tap("Sign in");
  await signOn.logIn(one.page, "beatriz");
  await one.sees("To use this link, tap Sign out first");
  await one.tap("Open messages");
  await one.sees(/This session ends at/);
  await one.hides(CHAT, DRAFT, DOCTOR);
  await inspect(one, "warning-locked");

  await one.tap("Sign in");
  await signOn.logIn(one.page, "annika");
  await one.unlock();
  await one.sees("You can keep working");
  await inspect(one, "extended");
  await one.tap("Open messages");
  assert.equal(await one.button("Sign in").count(), 0);
  const { devices } = await account();
  assert.deepEqual([devices.length, devices[0].created_ms], [1, before.created_ms]);
  assert.ok(devices[0].until_ms > before.until_ms + 12 * 3_600_000);
  await one.open(DOCTOR);
  await one.shows([CHAT]);
  assert.equal(await one.field.inputValue(), DRAFT);
  await one.send("Staying until eleven");
  await one.status("Staying until eleven", "Delivered");
  await one.toList();
});

// Only the full suite runs the tests below.

test("a flat battery: the second phone offers to end the first, which erases itself when it is charged", async () => {
  await one.close();
  await two.signIn(signOn, "annika", ANNIKA);
  await two.sees("Another shared device still gets your pages");
  await inspect(two, "second-phone");
  await endSession(two).click();
  await inspect(two, "missing");
  await two.choose("No, end the session");
  await endSession(two).waitFor({ state: "detached" });
  await sessions(1);
  assert.equal((await account()).barred_ms, undefined);

  await one.launch();
  await one.sees("Nobody is signed in");
  await one.hides(ANNIKA, CHAT, DRAFT);
});

test("signing out asks about her other shared device, but not on a locked screen, where it keeps it", async () => {
  await one.signIn(signOn, "annika", ANNIKA);
  await one.tap("Lock");
  await one.tap("Sign out");
  await one.choose("Sign out now");
  await one.sees("Nobody is signed in");
  await sessions(1);

  await one.signIn(signOn, "annika", ANNIKA);
  await one.beginSignOut();
  await one.sees("You are also signed in on another shared device");
  await inspect(one, "everywhere");
  await one.choose("Sign out only here");
  await one.sees("Nobody is signed in");
  await sessions(1);

  await one.signIn(signOn, "annika", ANNIKA);
  await one.beginSignOut();
  await one.choose("Sign out of all shared devices");
  await Promise.all([one.sees("Nobody is signed in"), two.sees("Nobody is signed in"), sessions(0)]);
});

test("the help desk finds a phone by its holder, and ends its session or locks it", async () => {
  await one.signIn(signOn, "annika", ANNIKA);
  await two.signIn(signOn, "annika", ANNIKA);
  const options = ["console", "--socket", ward.info.routers[0].socket];
  const server = spawn(join(BIN, "wardpostctl"), options, { stdio: ["ignore", "pipe", "inherit"] });
  ward.closers.push(() => server.kill());
  const admin = new Phone(ward, { viewport: { width: 1280, height: 860 } });
  for await (const line of createInterface(server.stdout)) {
    if (!line.includes("http://")) continue;
    await admin.launch(line.trim());
    break;
  }
  await admin.page.getByRole("link", { name: "People" }).click();
  await admin.page.getByRole("row", { name: ANNIKA }).getByRole("button").first().click();
  await endSession(admin).first().waitFor();
  await inspect(admin, "console");
  await endSession(admin).first().click();
  await inspect(admin, "console-missing");
  await admin.tap("Yes, lock it");
  await admin.sees("Barred from single sign-on");
  await eventually(async () => assert.equal(await endSession(admin).count(), 1));
  await endSession(admin).click();
  await admin.tap("No, end the session");
  await two.sees("Nobody is signed in");
  const { devices, barred_ms } = await account();
  assert.deepEqual([devices.map(({ locked }) => locked), barred_ms > 0], [[true], true]);
  assert.deepEqual([...one.faults, ...two.faults], []);
});
