// Easier than SMS: from a notification to its conversation, calling, and the taps that these take.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { offeredBiometric } from "./authenticator.mjs";
import { TAKE } from "./phone.mjs";
import { countTaps, tapsInManual, TASKS } from "./taps.mjs";
import { eventually, Ward } from "./ward.mjs";

const BEN = "tel:+442079460958,12";
const ICU = "tel:02079460000";
const ward = new Ward();
let ann, ben, cy;

const lastText = (terminal, text) => eventually(async () => assert.equal((await terminal.texts("ann")).at(-1), text));
const heading = (name) => ann.page.getByRole("heading", { name }).waitFor();
const link = (name, place = "body") => ann.page.locator(place).getByRole("link", { name, exact: true });
const worker = () => ann.context.serviceWorkers().at(-1);

/** The service worker gets a push of this kind, as a gateway writes it. Resolves to the data of its notification. */
const push = (kind) =>
  worker().evaluate(async (wanted) => {
    let work, shown;
    self.registration.showNotification = async (_title, { data }) => void (data.pushed && (shown = data));
    const event = new self.PushEvent("push", { data: JSON.stringify({ notification: { data: wanted } }) });
    self.dispatchEvent(Object.assign(event, { waitUntil: (promise) => (work = promise) }));
    await work;
    return shown;
  }, kind);

/** Only a real tap may open or focus a window, so this does what the service worker asks for. */
async function tapNotification(shown) {
  const opened = await worker().evaluate(async (data) => {
    let url, work;
    self.clients.openWindow = async (address) => void (url = address);
    self.WindowClient.prototype.focus = async () => undefined;
    const members = { notification: { data, close() {} }, waitUntil: (promise) => (work = promise) };
    self.dispatchEvent(Object.assign(new Event("notificationclick"), members));
    await work;
    return url;
  }, shown);
  if (opened) await ann.page.goto(opened);
}

async function endApp() {
  await ann.page.goto("about:blank");
  await eventually(async () => assert.equal(await worker().evaluate(async () => (await self.clients.matchAll()).length), 0));
  await eventually(async () => assert.equal((await ward.ctl("device", "list", "ann")).devices[0].attached, false));
}

/** Resolves to the address that a tap on a link dials. There is no dialler here, so the tap goes no further. */
async function dialled(tap) {
  await ann.page.evaluate(() => {
    window.dialled = undefined;
    addEventListener("click", (event) => (event.preventDefault(), (window.dialled = event.target.closest("a")?.href)), { once: true });
  });
  await tap();
  // The click of a touch can come after the tap has returned.
  return (await ann.page.waitForFunction(() => window.dialled)).jsonValue();
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["ann", "Ann Öberg", "Nurse", "Intensive care", ""],
    ["ben", "Ben Okafor", "Registrar", "Cardiology", "icu"],
    ["cy", "Cy Lindqvist", "Consultant", "Cardiology", ""],
  );
  await ward.ctl("user", "set", "ben", "--phone", "+44 (0)20 7946 0958 x12");
  await ward.ctl("team", "phone", "icu", "020 7946 0000");
  [ben, cy] = [await ward.terminal("ben"), await ward.terminal("cy")];
  [ann] = await offeredBiometric(ward, "ann");
  await ann.tap("Use face or finger");
  await ann.button("New message").waitFor();
  await ann.installed();
});
after(() => ward.stop());

test("after a restart, a notification leads to its conversation and a quick reply", async () => {
  await cy.wardpost("send", "ann", "an older message");
  await ann.sees("an older message");
  await endApp();
  await ben.wardpost("send", "ann", "Can you come to bed 4?");
  const notification = await push("routine");
  await countTaps(ann, TASKS.quickReply, async (finger) => {
    await finger.tapOutside(() => tapNotification(notification));
    await finger.tap("On my way");
    await finger.tap("Send");
  });
  await lastText(ben, "On my way");
  await ann.toList();
  await ann.row("Cy Lindqvist").getByText("1 unread").waitFor();
  assert.equal(new URL(ann.page.url()).hash, "");
});

test("the manual's table has every task", () => {
  assert.deepEqual(
    tapsInManual()
      .map(([row]) => row)
      .sort(),
    Object.values(TASKS)
      .map(({ row }) => row)
      .sort(),
  );
});

// Only the full suite runs the tests below.

test("an urgent notification leads past a newer routine message, to a typed reply", async () => {
  await endApp();
  await ben.wardpost("send", "ann", "K 6.1 on 02/01/2026, MRN 0123456789. Lab: 020 7946 0123", "--lane", "urgent");
  await cy.wardpost("send", "ann", "lunch?");
  const notification = await push("urgent");
  await countTaps(ann, TASKS.typedReply, async (finger) => {
    await finger.tapOutside(() => tapNotification(notification));
    await finger.tap(ann.field);
    await finger.write("Repeat it, please");
    await finger.tap(TAKE);
  });
  await lastText(ben, "Repeat it, please");
});

test("a conversation and a number in a message can be called, and other numbers are text", async () => {
  assert.deepEqual(await ann.page.locator(".text a").allTextContents(), ["020 7946 0123"]);
  assert.equal(await dialled(() => link("020 7946 0123").tap()), "tel:02079460123");
  assert.equal(await dialled(() => link("Call Ben Okafor").tap()), BEN);
  await ann.audit();
});

test("writing to a recent contact, who has no number", async () => {
  await ann.toList();
  await countTaps(ann, TASKS.recent, async (finger) => {
    await finger.tap(ann.row("Cy Lindqvist"));
    await finger.tap(ann.field);
    await finger.write("At one");
    await finger.tap("Send");
  });
  await lastText(cy, "At one");
  await ann.tap("Call Cy Lindqvist");
  await ann.sees("No telephone number is listed");
  await ann.audit();
  await ann.tap("Close");
});

test("a notification leads out of another conversation, also where only the address tells of it", async () => {
  await ann.page.evaluate(() => (location.hash = "#notification=routine"));
  await ann.button("New message").waitFor();
  await ben.wardpost("send", "ann", "thanks");
  await heading("Ben Okafor");
});

test("the recipient of an overdue STAT is one tap away, in the banner, the message and the lock screen", async () => {
  await ann.send("Bed 4 now", "STAT");
  await lastText(ben, "Bed 4 now");
  await ben.wardpost("decline", (await ben.history("ann")).at(-1).id); // It is then overdue at once.
  await link("Call Ben Okafor", ".page-actions").waitFor();
  await ann.audit();
  assert.equal(await dialled(() => link("Call Ben Okafor", ".page-actions").tap()), BEN);
  await ann.toList();
  await countTaps(ann, TASKS.call, async (finger) => assert.equal(await dialled(() => finger.tap(link("Call Ben Okafor"))), BEN));

  await cy.wardpost("send", "ann", "Arrest in bay 2", "--lane", "stat");
  await ann.button("Take").waitFor();
  assert.equal(await dialled(() => link("Call Ben Okafor").tap()), BEN);
  await ann.audit();
  await ann.tap("Lock");
  await ann.sees("Unlock Wardpost");
  assert.equal(await dialled(() => link("Call now").tap()), BEN);
  await ann.audit();

  // A STAT rings again although the device has it. The page is running, so it hears of the tap from the service worker.
  await tapNotification(await push("stat"));
  await ann.shows(["Arrest in bay 2"]);
});

test("without the recipient's number it calls a cover, and a cover can call the sender", async () => {
  await ward.ctl("user", "cover", "cy", "#icu");
  await ann.tap("Take");
  await ann.menu("Open the conversation");
  await ward.ctl("policy", "set", "stat_deadline_s", "1");
  await ann.send("Bed 6 now", "STAT");
  assert.equal(await dialled(() => link("Call #icu", ".page-actions").tap()), ICU);

  // Ann gets only the notice, because everybody who has the text is offline when the page reaches her.
  await ward.ctl("policy", "set", "stat_deadline_s", "600");
  await ward.ctl("role", "add", "cardio");
  await ward.ctl("role", "assign", "cardio", "cy", "--until", "1h");
  await ben.wardpost("send", "%cardio", "Bed 7 now", "--lane", "stat");
  await eventually(async () => assert.deepEqual(await cy.texts("ben"), ["Bed 7 now"]));
  for (const terminal of [ben, cy]) await terminal.wardpost("stop");
  await ward.ctl("role", "assign", "cardio", "ann", "--until", "1h");
  await ann.openPage("a STAT from Ben Okafor");
  assert.equal(await dialled(() => link("Call Ben Okafor", ".page-actions").tap()), BEN);
  assert.equal(await ann.field.count(), 0);
  await ann.audit();

  // When the text arrives, the notice's screen gives way to the list.
  await ben.history("%cardio");
  await ann.pageRow("Bed 7 now").waitFor();
});
