// Pages below STAT: Take, Can't and Done, sending one on as a STAT, a system's pages, and finding one again.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Phone, TAKE } from "./phone.mjs";
import { eventually, ROOT, Ward } from "./ward.mjs";

const ward = new Ward();
let ann, ben;

before(async () => {
  await ward.start();
  await ward.staff(["ann", "Ann Öberg", "Nurse", "Ward 4"], ["ben", "Ben Okafor", "Registrar", "Cardiology"]);
  [ann, ben] = await Promise.all([Phone.enrolled(ward, "ann", { pin: "" }), Phone.enrolled(ward, "ben")]);
});
after(() => ward.stop());

test("an answer is not seen yet until its asker opens it, and Thanks ends the page without a sound", async () => {
  await ben.page.evaluate(() => {
    window.rings = 0;
    navigator.vibrate = () => ++window.rings;
  });
  await ann.find("Ben Okafor");
  await ann.send("Bed 9: INR 4.8", "Urgent");
  await ann.toList();
  await ben.openPage("Bed 9");
  await ben.send("Hold warfarin", undefined, TAKE);
  await ben.finish();
  await ben.pageRow("Bed 9").getByText("Ann Öberg has not seen your answer").waitFor();
  await ben.openPage("Bed 9");
  await ben.status("Bed 9", "Done (Not seen yet)");
  await ben.lists(["Bed 9: INR 4.8"]);
  await ann.openPage("Bed 9");
  await ben.lists([]);
  await ann.field.fill("And tomorrow?");
  await ann.sees("this asks again");
  await ann.field.clear();
  await ann.audit();
  await ann.leave("Thanks");
  await ann.lists([]);
  await ben.openPage("Bed 9", { finished: true });
  await ben.shows(["Bed 9: INR 4.8", "Hold warfarin", "Thanks"]);
  assert.equal(await ben.page.evaluate(() => window.rings), 1);

  // An order after Thanks opens the page again for its asker.
  await ben.send("Repeat it tomorrow");
  await ann.openPage("Bed 9");
  await ann.leave("Thanks");
  await ann.lists([]);
  await ben.lists([]);
});

// Only the full suite runs the tests below.

test("an urgent page comes back with a warning when its asker has gone without its answer, and her part is passed on", async () => {
  const eve = await ward.terminal("eve");
  await eve.wardpost("send", "ben", "Bed 8: glucose 19", "--lane", "urgent");
  await ben.openPage("Bed 8");
  await ben.tap("Take");
  await eve.wardpost("duty", "off");
  await ben.send("Insulin 4 units");
  await ben.finish();
  await ben.pageRow("Bed 8").getByText("eve has gone: choose somebody").waitFor();
  await ben.page.locator(".banner.overdue").getByRole("button", { name: "Choose somebody", exact: true }).click();
  await ben.status("Bed 8", "eve has gone: choose somebody");
  await ben.audit();
  await ben.tap("Choose somebody");
  await ben.page.getByRole("searchbox").fill("Ann");
  await ben.page.getByRole("dialog").getByText("Nurse").click();
  await ben.choose("Let Ann Öberg take over from eve");
  await ann.openPage("Bed 8");
  await ann.sees("Insulin 4 units");
  await ann.tap("Take");
  await ann.leave("Thanks");
  await ann.lists([]);
  await ben.lists([]);
});

test("a follow-up during the wait for Undo keeps the page open, and locking ends the wait", async () => {
  await ann.find("Ben Okafor");
  await ann.send("Bed 1: fever", "Urgent");
  await ben.openPage("Bed 1");
  await ben.tap("Take");
  await ann.status("Bed 1", "Taken by Ben Okafor");
  // In this test, the wait does not end by itself.
  await ben.page.evaluate(() => {
    const { setTimeout } = window;
    window.restore = () => (window.setTimeout = setTimeout);
    window.setTimeout = (work, ms, ...rest) => setTimeout(work, ms === 5000 ? 3_600_000 : ms, ...rest);
  });
  await ben.leave("Done");
  await ann.send("Now rigors too");
  await ben.openPage("Bed 1");
  await ben.sees("Now rigors too");
  await ben.toList();
  await ben.tap("Lock");
  await ben.unlock();
  await ben.sees("is not done. It has changed");
  await ben.audit();
  await ben.tap("Open");
  await ben.leave("Done");
  await ben.tap("Lock");
  await ann.status("Bed 1", "Done");
  await ben.page.evaluate(() => void window.restore());
  await ben.unlock();
});

test("a quiet reply leaves a page finished, and the search opens its page", async () => {
  await ann.send("Thank you", undefined, "Send quietly");
  await ben.pageRow("Bed 1").getByText("unread").waitFor();
  await ben.tap("Search");
  await ben.page.getByRole("searchbox").fill("rigors");
  await ben.searched();
  await ben.page.getByText("Now rigors too").click();
  await ben.shows(["Bed 1: fever", "Now rigors too", "Thank you"]);
  for (const phone of [ann, ben]) await phone.status("Bed 1", "Done");
});

test("after Can't the sender is warned, and Send as STAT carries text and photo past another draft", async () => {
  await ann.tap("New page");
  await ann.attach(join(ROOT, "tests/fuzz/corpus/jpeg/baseline"));
  await ann.button("Remove photo").waitFor();
  await ann.send("Bed 2: rash");
  await ann.status("Bed 2", "Waiting for Ben Okafor");
  await ann.send("Sorry, bed 12");
  await ann.menu("Open the conversation");
  await ann.field.fill("About the rota");
  await ben.openPage("Bed 2");
  await ben.tap("Can't");
  await ben.leave("I can't take it");
  await ann.page.locator(".banner.overdue").getByText("Ben Okafor can't take it: ask somebody else").click();
  await ann.tap("Send as STAT");
  await ann.page.getByText("As before").click();
  await ann.page.locator("dialog textarea:focus").waitFor();
  await ann.page.keyboard.insertText("Now wheezing");
  await ann.page.keyboard.press("Escape");
  await ann.tap("Send as STAT");
  await ann.page.getByText("As before").click();
  await ann.page.locator("dialog textarea:focus").waitFor();
  await ann.audit();
  await ann.choose("Send");
  await ann.status("Now wheezing", "Waiting for Ben Okafor");
  await ben.tap("STAT from Ann Öberg");
  await ben
    .message(/^STATBed 2: rash \(written .*\)\sNow wheezing\s+Earlier messages:\s.*rash\sAnn Öberg, .*: Sorry, bed 12\sBen Okafor, /)
    .locator("canvas[data-drawn]")
    .waitFor();
  await ben.button("Take").waitFor();
  await ann.sees(/Seen \d/);
  await ben.menu("Done");
  await ben.toList();
  await ben.tap("Lock");
  await ann.status("Now wheezing", "Done");
  await ann.openPage("ask somebody else");
  await ann.page.waitForFunction(() => document.title === "Wardpost"); // An unread text would keep the page on her list.
  await ann.menu("End this page");
  await ann.button("Undo").waitFor();
  await ann.button("Undo").waitFor({ state: "detached" });
  await ann.lists([]);
  await ann.openPage("Closed, not taken", { finished: true });
  await ann.status("Bed 2", "Closed, not taken");
  await ann.toList();
  await ann.row("Ben Okafor").click();
  assert.equal(await ann.field.inputValue(), "About the rota");
});

test("the taker of a page can finish it with an urgent answer, which has a deadline", async () => {
  await ann.send("Bed 3: septic", "Urgent");
  await ben.unlock();
  await ben.openPage("Bed 3");
  await ben.tap("Take");
  await ben.tap("Urgent");
  await ben.field.fill("STOP the gentamicin");
  await ben.sees("Urgent, to Ann Öberg");
  await ben.audit();
  await ann.toList();
  await ward.ctl("policy", "set", "urgent_deadline_s", "3");
  await ben.finish("Send and finish");
  await ben.page.locator(".banner.overdue").getByText("Not seen by Ann Öberg: call").waitFor();
  await ward.ctl("policy", "set", "urgent_deadline_s", "600");
  await ann.openPage("Bed 3");
  await ann.shows(["Bed 3: septic", "STOP the gentamicin"]);
  await ben.lists([]);
  await ben.tap("Lock");
  await ann.leave("Thanks");
  await ann.lists([]);
});

test("a system's page is finished by opening it, unless its reader keeps it", async () => {
  const lab = await ward.integration("lab");
  await lab("ann", ["Na 128", "Hb 79"], "urgent");
  for (const text of ["Na 128", "Hb 79"]) {
    await ann.openPage(text);
    await ann.status(text, "Done");
  }
  await ann.tap("Keep on my list");
  await ann.lists(["Hb 79"]);
});

test("a message that was written earlier stands above later ones, and is found while it is unread", async () => {
  const cy = await ward.terminal("cy");
  await cy.wardpost("send", "ann", "hello", "--wait");
  await ann.open("cy");
  await ward.gateways("kill");
  await cy.wardpost("send", "ann", "written first");
  await cy.wardpost("stop");
  await ward.gateways("start");
  const later = [1, 2, 3, 4].map((number) => `later ${number}${"\nline".repeat(8)}`);
  for (const text of later) await ann.send(text);
  await ann.status("later 4", /Sent|Not delivered/);
  await cy.history("ann");
  await ann.shows(["hello", "written first", ...later]);
  await ann.tap("1 unread message");
  await eventually(async () => assert.equal((await cy.history("ann")).find(({ text }) => text === "written first").state, "read"));
});

test("a page that is not taken warns its sender, and a follow-up on a screen that nobody touches stays unread", async () => {
  await ward.ctl("policy", "set", "urgent_deadline_s", "3");
  await ben.unlock();
  await ann.find("Ben Okafor");
  await ann.send("Bed 7: pale", "Urgent");
  await ann.status("Bed 7", "No answer: call (waiting for Ben Okafor)");
  await ann.audit();
  await ben.openPage("Bed 7");
  await ben.tap("Take");
  await ann.status("Bed 7", "Taken by Ben Okafor");
  await ben.page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 6000;
  });
  await ann.send("BP now 70", undefined, "Send urgently");
  await ben.sees("BP now 70");
  // The page's timers run in order, so the app has looked at the screen several times by then.
  await ben.page.evaluate(() => new Promise((resolve) => setTimeout(resolve, 1500)));
  await ann.status("BP now 70", "Delivered");
  await ann.status("Bed 7", "Taken by Ben Okafor (Not seen by Ben Okafor: call)");
  await ann.toList();
  await ann.page.locator(".banner.overdue").getByText("Not seen by Ben Okafor: call").click();
  await ben.page.keyboard.press("Shift");
  await ann.status("BP now 70", "Read");
  await ward.ctl("policy", "set", "urgent_deadline_s", "600");
});

test("a cover gets a follow-up whose writer is offline, and everybody sees who has the page", async () => {
  const dee = await ward.terminal("dee");
  await ward.ctl("user", "cover", "ann", "ben");
  const { id } = JSON.parse(await dee.wardpost("send", "ann", "Bed 40 needs insulin", "--lane", "stat", "-o", "json"));
  await dee.wardpost("send", "--reply-to", id, "I meant bed 14");
  await dee.wardpost("stop");
  await ann.openPage("Bed 40");
  await ann.tap("Can't");
  await ben.openPage("Bed 40");
  await ben.sees("I meant bed 14");
  await ben.page.locator(".page-people", { hasText: /Ann Öberg.*you/ }).waitFor();
  await ben.page.locator(".audience", { hasText: /dee.*Ann Öberg|Ann Öberg.*dee/ }).waitFor();
  await ben.audit();
});
