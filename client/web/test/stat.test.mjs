// Acknowledgements, overdue messages, covers and duty status.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";

import { ONLY_SEND, Phone, PHONE, TAKE } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const REMINDER_MS = 28_000;
const ward = new Ward();
let ann, ben, cy;

const stat = (text) => cy.wardpost("send", "ben", text, "--lane", "stat");
const sent = async (text) => (await cy.history("ben")).find((message) => message.text.startsWith(text));
const acknowledged = (text) => eventually(async () => assert.equal((await sent(text)).acknowledged?.person, "ben"));
const declined = (text) => eventually(async () => assert.equal((await sent(text)).declined?.[0].person, "ben"));
const banner = (text) => ben.page.locator(".unanswered", { hasText: text });
const inBanner = (text, name) => banner(text).getByRole("button", { name, exact: true });

/** Moves the clocks of a phone's device core forward. */
async function passDeviceTime(phone, ms) {
  for (const worker of phone.page.workers()) {
    await worker.evaluate((step) => {
      for (const clock of [Date, performance]) {
        const now = clock.now.bind(clock);
        clock.now = () => now() + step;
      }
    }, ms);
  }
}

/** Leaves Ben at his list, with nothing that becomes overdue by itself. */
async function calm() {
  await ward.ctl("policy", "set", "stat_deadline_s", "600");
  await ben.toList();
}

before(async () => {
  await ward.start("--bridge");
  await ward.staff(
    ["ann", "Ann Öberg", "Nurse", "Intensive care", "icu"],
    ["ben", "Ben Okafor", "Registrar", "Cardiology", "icu"],
    ["cy", "Cy Lindqvist", "Consultant", "Cardiology", "icu"],
  );
  cy = await ward.terminal("cy");
  ben = await Phone.enrolled(ward, "ben");
  ann = await Phone.enrolled(ward, "ann");
});
after(() => ward.stop());

test("who writes to somebody off duty sees the cover first", async () => {
  await ann.find("Ben Okafor");
  await ben.tap("End my shift");
  await ben.page.getByRole("searchbox").fill("lind");
  await ben.page.getByRole("dialog").locator(".row", { hasText: "Cy Lindqvist" }).tap();
  await ben.page.getByLabel("Until a set time").tap();
  await ben.audit();
  const until = ben.page.getByLabel("Back at");
  await until.fill("2020-01-01T07:00");
  await ben.tap("Go off duty");
  await ben.sees("must be in the future");
  await until.fill(`${new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10)}T07:30`);
  await ben.tap("Go off duty");
  await ben.sees(/You are off duty until .*, 07:30\. Cy Lindqvist covers\./);
  await ben.audit();
  await ann.field.blur();
  await ann.field.tap();
  await ann.sees(/Ben Okafor is off duty until .*, 07:30, covered by Cy Lindqvist\./);
  await ann.audit();
  await ann.field.fill("Bed 2");
  await ann.tap("Write to cover");
  await ann.page.getByRole("heading", { name: "Cy Lindqvist" }).waitFor();
  assert.equal(await ann.field.inputValue(), "Bed 2");
  await ann.field.fill("");
  await ben.tap("Go on duty");
  await ben.button("Go on duty").waitFor({ state: "detached" });
});

// `make test` runs the tests above.

test("an overdue STAT warns its sender everywhere, and its cover is reminded until one tap", async () => {
  await ben.page.evaluate(() => {
    window.rings = 0;
    navigator.vibrate = () => ++window.rings;
  });
  await ward.ctl("policy", "set", "stat_deadline_s", "10");
  await ann.find("Cy Lindqvist");
  await ann.send("Bed 4: K 6.1", "STAT");
  // Ben becomes the cover only after it was encrypted, so the text has to be passed on to him.
  await eventually(async () => assert.equal((await cy.history("ann")).length, 1));
  await cy.wardpost("duty", "off", "ben");
  await ann.status("Bed 4", "No answer: call");
  await ann.explains("Bed 4", "The cover Ben Okafor was told.");
  await ann.audit();
  await ann.toList();
  await ann.sees("Your STAT to Cy Lindqvist");
  await ann.tap("Lock");
  await ann.sees("Your STAT has no answer");
  await ann.unlock();
  await ann.tap("Dismiss");
  await ann.button("Dismiss").waitFor({ state: "detached" });
  await ann.pageRow("Bed 4").getByText("No answer: call").waitFor();

  await ben.sees("You cover for Cy Lindqvist");
  await ben.audit();
  await ben.openPage("Bed 4");
  await ben.shows(["Bed 4: K 6.1"]);
  await ben.audit();
  await ben.page.waitForFunction(() => window.rings >= 1);
  await passDeviceTime(ben, REMINDER_MS);
  await ben.toList(); // The device reads its clocks when it has work.
  await ben.page.waitForFunction(() => window.rings >= 2, undefined, { timeout: 90_000, polling: 200 });
  await ben.openPage("Bed 4");
  await ben.tap("Take");
  await ann.openPage("Bed 4");
  await ann.status("Bed 4", "Taken by Ben Okafor");
  await ann.audit();

  await cy.wardpost("ack", (await cy.history("ann"))[0].id);
  for (const phone of [ann, ben]) await phone.explains("Bed 4", "Cy Lindqvist took it");
});

// Only the full suite runs the tests below.

test("after the first acknowledgement in a team, the others' banners stay until they open the STAT", async () => {
  await ward.ctl("policy", "set", "stat_deadline_s", "600");
  for (const phone of [ann, ben]) await phone.toList();
  await cy.wardpost("send", "--team", "icu", "Arrest in bay 2", "--lane", "stat");
  await ann.button("Take").waitFor();
  await ben.tap("Take");
  await ben.message("Arrest in bay 2").waitFor();
  await ann.button("Take").waitFor({ state: "detached" });
  await ann.page.locator(".banner.stat").getByText("Taken by Ben Okafor").waitFor();
  await ann.audit();
  await ann.tap("Open");
  await ann.status("Arrest", "Taken by Ben Okafor");
  await ann.page.locator(".page-head.stat").waitFor({ state: "detached" });
  await eventually(async () => assert.equal((await cy.history("#icu"))[0].acknowledged?.person, "ben"));
});

test("a reply takes its own STAT only if that is chosen, and never one that came while it was written", async () => {
  await calm();
  await stat("bed 2");
  await ben.openPage("bed 2");
  await ben.field.fill("Sorry, I cannot come");
  await stat("bed 3");
  await ben.sees("Another STAT from Cy Lindqvist");
  await ben.audit();
  await ben.tap(TAKE);
  await acknowledged("bed 2");

  await ben.page.getByText("Another STAT").tap();
  await ben.quickReply("On my way", ONLY_SEND);
  await ben.status("On my way", /Delivered|Read/);
  await ben.status("bed 3", "Waiting for you");
  await ben.leave("Can't");
  await declined("bed 3");
  assert.equal((await sent("bed 3")).acknowledged, undefined);
});

test("neither a double tap nor a tap under a new banner acknowledges, and a banner can decline", async () => {
  await calm();
  // Taps the next banner as soon as it stands there.
  const tapNext = (text) =>
    ben.page.evaluate((wanted) => {
      window.tapped = false;
      const observer = new MutationObserver(() => {
        const next = document.querySelector(".unanswered");
        if (!next?.textContent.includes(wanted)) return;
        observer.disconnect();
        next.querySelector(".primary").click();
        window.tapped = true;
      });
      observer.observe(document.body, { childList: true, subtree: true });
    }, text);
  await tapNext("older page");
  await stat("older page");
  await ben.page.waitForFunction(() => window.tapped);
  await stat("newer page");
  await banner("older page").getByText("1 of 2").waitFor();
  await tapNext("newer page");
  await inBanner("older page", "Can't").tap();
  await ben.page.waitForFunction(() => window.tapped);
  await declined("older page");
  await inBanner("newer page", "Can't").tap();
  await declined("newer page");
  for (const text of ["older page", "newer page"]) assert.equal((await sent(text)).acknowledged, undefined);
});

test("a long STAT can be acknowledged only after all of it was on screen", async () => {
  await calm();
  await stat(`long page${"\nand more".repeat(60)}\nthe end`);
  await inBanner("long page", "Read it all").waitFor();
  assert.equal(await ben.button("Take").count(), 0);
  await inBanner("long page", "Read it all").tap();
  await ben.field.fill("Coming");
  await ben.page.locator(".composer").getByText("Read it all").waitFor();
  await ben.field.clear();
  assert.equal(await ben.button("Take").count(), 0);
  await ben.tap("Read it all");
  await ben.page.waitForFunction(() => document.querySelector(".page-head .scroll").scrollTop > 0);
  await ben.page.getByRole("region", { name: "Text of the page" }).evaluate((text) => text.scrollTo(0, text.scrollHeight));
  await ben.tap("Take");
  await acknowledged("long page");
});

test("a STAT's banner holds still at every width, whether or not its text fits", async () => {
  await calm();
  await stat("still page: Doe, Jane, ID 4711. Potassium 6.9 mmol/L, preliminary. Please repeat it and call the laboratory");
  await banner("still page").waitFor();
  const restless = [];
  for (let width = 320; width <= 560; width += 8) {
    await ben.layout({ viewport: { ...PHONE.viewport, width } });
    const looks = await banner("still page").evaluate(async (element) => {
      const seen = [];
      while (seen.length < 8) {
        await new Promise(requestAnimationFrame);
        seen.push(`${element.offsetHeight} ${element.textContent}`);
      }
      return new Set(seen.slice(4)).size;
    });
    if (looks > 1) restless.push(width);
  }
  await ben.layout(PHONE);
  await inBanner("still page", "Can't").tap();
  await declined("still page");
  assert.deepEqual(restless, []);
});

test("the sender sees a decline, a closure, and a recipient who cannot be woken", async () => {
  await calm();
  await ann.find("Ben Okafor");
  await ann.send("can you come?", "STAT");
  await inBanner("can you come?", "Can't").tap();
  await ann.status("can you come?", "No answer: call");
  await ann.explains("can you come?", "Ben Okafor can't take it");
  await ann.audit();

  await ben.page.getByText("This device will not ring while Wardpost is closed. Keep it open.").waitFor({ state: "attached" });
  await ben.close();
  await eventually(async () => assert.equal((await ward.ctl("device", "list", "ben")).devices[0].attached, false));
  await ann.tap("New page");
  await ann.send("anybody there?", "STAT");
  await ann.status("anybody there?", "Not delivered: call");
  await ann.explains("anybody there?", "offline and cannot be woken");
  const messages = await ward.ctl("message", "list", "--sender", "ann", "--user", "ben");
  const [{ id }] = messages.sort((one, other) => other.time_ms - one.time_ms);
  await ward.ctl("message", "close", id, "--reason", "reached by telephone");
  await ann.status("anybody there?", "Closed, not taken");
  await ann.explains("anybody there?", "An administrator closed it");
  await ann.audit();
});

test("the sender closes a STAT that went to the cover of somebody without a device", async () => {
  await ward.staff(["dee", "Dee Marsh", "Registrar", "Surgery", "icu"]);
  await ward.ctl("user", "cover", "dee", "cy");
  await ann.toList();
  await ann.find("Dee Marsh");
  // A STAT does not wait for slow keys, and Cy would then get only a notice.
  await ann.tap("STAT");
  await ann.page.getByRole("button", { name: "May also reach Cy Lindqvist" }).click();
  await ann.page.locator(".members li", { hasText: "Cy Lindqvist", hasNotText: "At most a notice" }).waitFor();
  await ann.tap("Close");
  await ann.send("bed 9 is bleeding");
  await ann.explains("bed 9", "has no phone with Wardpost", "The cover Cy Lindqvist was told.");
  await ann.menu("End this page");
  await ann.sees("End a STAT that nobody has taken?");
  await ann.audit();
  await ann.tap("End the STAT");
  await ann.status("bed 9", "Closed, not taken");
  await eventually(async () => assert.equal((await cy.history("ann")).at(-1).closed?.by, "sender"));
  await ann.audit();
});

test("the recipient's row says that the cover has taken the STAT, and a correction hides the outdated text", async () => {
  await ward.ctl("user", "cover", "ann", "cy");
  await ward.ctl("policy", "set", "stat_deadline_s", "1");
  await ann.toList();
  const lab = await ward.integration("lab");
  await lab("ann", "K 7.2", "stat", "k");
  await eventually(async () => cy.wardpost("ack", (await cy.history("lab"))[0].id));
  const waiting = ann.page.locator(".banner.stat.unanswered");
  await ann.pageRow("K 7.2").getByText("Taken by Cy Lindqvist").waitFor();
  await ann.audit();

  await lab("ann", `K 3.6 ${"corrected ".repeat(25)}`, "stat", "k");
  await waiting.getByRole("button", { name: "Read it all" }).tap();
  await ann.message("K 3.6").waitFor();
  await ann.menu("Open the conversation");
  await ann.pageRow("Outdated text").press("Enter");
  await ann.button("Show the outdated text").waitFor();
  assert.equal(await ann.page.getByText("K 7.2").count(), 0);
  await ann.audit();
  await ann.tap("Show the outdated text");
  await ann.status("K 7.2", "Corrected");
  await ann.tap("Show later pages");
  await ann.pageRow("K 3.6").waitFor();
});

test("the app offers the calling number as a contact, and a call that was taken is no acknowledgement", async () => {
  await ann.toList();
  await ward.ctl("ring", "set", "ann", "--call", "4002");
  const offer = ann.page.locator(".banner", { hasText: "Let STAT calls ring" });
  await ann.tap("Settings");
  await ann.tap("Let STAT calls ring");
  assert.equal(await offer.count(), 1);
  await ann.audit();
  const [download] = await Promise.all([ann.page.waitForEvent("download"), ann.page.getByText("Download the contact").tap()]);
  assert.match(readFileSync(await download.path(), "utf8"), /^TEL.*:4999$/m);
  await ann.page.getByRole("dialog").getByRole("button", { name: "Done" }).tap();
  await offer.waitFor({ state: "detached" });
  await ann.page.getByText("Download the contact").waitFor({ state: "detached" });
  await ann.tap("Close");

  await ward.staff(["eve", "Eve Adler", "Registrar", "Neurology", ""]);
  await ward.terminal("eve");
  await ward.ctl("ring", "set", "eve", "--call", "4001", "--text", "pager:4711");
  await ward.ctl("policy", "set", "ring_after_s", "1");
  await ann.find("Eve Adler");
  await ann.send("bed 12 is fitting", "STAT");
  await ann.explains("bed 12", "Somebody took the call", "A pager or SMS notice was sent");
  await ann.status("bed 12 is fitting", "No answer: call");
  await ann.audit();
});
