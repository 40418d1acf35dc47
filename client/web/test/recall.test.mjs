// Taking a message back.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Phone } from "./phone.mjs";
import { countTaps, TASKS } from "./taps.mjs";
import { eventually, Ward } from "./ward.mjs";

const ward = new Ward();
let ann, ben, cy;

const recallButton = () => ann.page.locator(".meta").last();
const marker = () => ann.page.locator(".message.recalled").last();

before(async () => {
  await ward.start();
  await ward.staff(
    ["ann", "Ann Öberg", "Nurse", "Intensive care", "icu"],
    ["ben", "Ben Okafor", "Registrar", "Cardiology", "icu"],
    ["cy", "Cy Lindqvist", "Consultant", "Cardiology", "icu"],
  );
  await ward.ctl("policy", "set", "stat_deadline_s", "600");
  ben = await ward.terminal("ben");
  cy = await ward.terminal("cy");
  ann = await Phone.enrolled(ward, "ann", { pin: "" });
});
after(() => ward.stop());

test("the last message is recalled in three taps", async () => {
  await ann.find("Ben Okafor");
  await ann.send("Bed 4 needs you");
  await ann.send("Meant for somebody else");
  await ann.status("Meant for somebody else", "Delivered");
  await ann.toList();
  await countTaps(ann, TASKS.recall, async (finger) => {
    await finger.tap(ann.row("Ben Okafor"));
    await finger.tap(recallButton());
    await ann.audit();
    await finger.tap("Recall");
  });
  await ann.shows(["Bed 4 needs you", "You recalled this message"]);
  await ann.status("You recalled", /^Withdrawn$/);
  await ann.explains("You recalled", "It was removed before Ben Okafor read it.");
  assert.deepEqual(await ben.texts("ann"), ["Bed 4 needs you", ""]);
});

// Only the full suite runs the tests below.

test("a recall from a team shows who had read it", async () => {
  await ann.find("#icu");
  await ann.send("Wrong ward");
  await ann.status("Wrong ward", /^Delivered$/);
  await cy.wardpost("inbox");
  await recallButton().tap();
  await ann.tap("Recall");
  await ann.explains("You recalled", "Cy Lindqvist had already read it", "It was removed before Ben Okafor read it.");
  await ann.status("You recalled", "may have been seen");
  await ann.audit();
});

test("a message that was seen in the list is not called unread", async () => {
  await ann.toList();
  const { id } = JSON.parse(await cy.wardpost("send", "ann", "Wrong name", "-o", "json"));
  // The app's own observer is older than this one, so it has run by then.
  await ann.page.locator(".preview", { hasText: "Wrong name" }).evaluate(async (preview) => {
    for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
    await new Promise((resolve) => new IntersectionObserver(resolve).observe(preview));
  });
  await cy.wardpost("recall", id);
  await eventually(async () => assert.match(await cy.wardpost("status", id), /already read/));
});

test("a STAT that was taken stays on top, and its recall has a banner until that is confirmed", async () => {
  const { id } = JSON.parse(await cy.wardpost("send", "ann", "Bay 5 now", "--lane", "stat", "-o", "json"));
  await ann.tap("Take");
  await ann.message("Bay 5 now").getByText("Taken by you").waitFor();
  await ben.wardpost("send", "--team", "icu", "Cake in the office");
  await ann.sees("unread elsewhere");
  await ann.audit();
  await ann.toList();
  await ann.lists(["Bay 5 now"]);
  await cy.wardpost("recall", id);
  const banner = ann.page.getByRole("alert").filter({ hasText: "The STAT from Cy Lindqvist Withdrawn" });
  await banner.waitFor();
  await ann.audit();
  await ann.tap("Open");
  await ann.finish("I have seen this");
  await ann.lists([]);
  assert.equal(await banner.count(), 0);
  await ann.open("#icu");
  await eventually(async () => assert.equal(await ann.page.title(), "Wardpost")); // Nothing is left unread.
});

test("a recalled STAT leaves a marker, and no banner or notification", async () => {
  await ann.toList();
  await ann.installed();
  await ann.context.grantPermissions(["notifications"]);
  await ann.page.evaluate(() => Object.defineProperty(document, "hidden", { value: true, configurable: true }));
  // Polling getNotifications() can delete a notification that is about to appear, so the worker keeps a list.
  const worker = ann.context.serviceWorkers().at(-1);
  await worker.evaluate(() => {
    const shown = (self.shown = new Set());
    self.registration.getNotifications = async () => [...shown];
    self.registration.showNotification = async (title, { data }) => {
      const notification = { title, data, close: () => shown.delete(notification) };
      shown.add(notification);
    };
  });
  const standing = (titles) =>
    eventually(async () => assert.deepEqual(await worker.evaluate(() => [...new Set([...self.shown].map(({ title }) => title))]), titles));
  for (const [lane, title] of [
    ["routine", "New message"],
    ["stat", "STAT message"],
  ]) {
    const { id } = JSON.parse(await ben.wardpost("send", "ann", "Bay 2 now", "--lane", lane, "-o", "json"));
    await standing([title]);
    await ben.wardpost("recall", id);
    await standing([]);
  }
  await ann.button("Take").waitFor({ state: "detached" });
  await ann.open("Ben Okafor");
  await ann.shows(["Bed 4 needs you", "You recalled this message", "This message was recalled"]);
  await ann.pageRow("This message was recalled").getByText("Withdrawn").waitFor();
});

test("a recall without a connection says that it must wait", async () => {
  await ann.find("Ben Okafor");
  await ann.send("Wrong Ben");
  await ann.status("Wrong Ben", "Delivered");
  await ward.gateways("kill");
  await recallButton().tap();
  await ann.sees("They keep it until Wardpost is open and connected again.");
  await ann.tap("Recall");
  await marker().getByText("may have been seen").waitFor();
});
