// Everyday messaging between browsers, terminals and integrations, over wss as in an installed cluster.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { DESKTOP, Phone, TAKE } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const MARKUP = '<img src=x onerror="document.title=1"><script>document.title=1</script>';
const ward = new Ward();
let ann, ben, cy;

before(async () => {
  await ward.start();
  await ward.useInstalledConfiguration();
  await ward.staff(
    ["ann", "Ann Öberg", "Nurse", "Intensive care", "icu"],
    ["ben", "Ben Okafor", "Registrar", "Cardiology", "icu"],
    ["cy", "李 静", "Pharmacist", "Pharmacy", "icu"],
    ["dee", "Dee Newcomer", "Nurse", "Intensive care", "icu"],
    ["eve", "<b>Eve</b>", "<script>1</script>", "", "theatre"],
  );
  ann = await Phone.enrolled(ward, "ann");
  ben = await Phone.enrolled(ward, "ben");
  cy = await ward.terminal("cy");
});
after(() => ward.stop());

test("a STAT to a colleague found by name takes four taps, and is delivered, read and answered", async () => {
  await ann.audit();
  await ann.button("New message").tap();
  await ann.page.locator("input:focus").pressSequentially("okaf");
  await ann.sees("Registrar, Cardiology");
  await ann.audit();
  await ann.row("Ben Okafor").tap();
  await ann.button("STAT").tap();
  await ann.page.locator("textarea:focus").pressSequentially("Bed 4: K 6.1");
  await ann.button("Send").tap();
  await ann.status("Bed 4", "Waiting for Ben Okafor");

  await ben.openPage("Bed 4");
  await ann.explains("Bed 4", /^Read$/);
  await ben.audit();
  await ben.tap("Take");
  await ben.button("Take").waitFor({ state: "detached" });
  await ben.quickReply("On my way");
  await ann.shows(["Bed 4: K 6.1", "On my way"]);
  await ann.audit();
  await ann.menu("Open the conversation");
  assert.equal(await ann.button("STAT").getAttribute("aria-pressed"), "false");
  await ben.menu("Open the conversation");
  await ben.send("Good evening");
  await ann.shows(["Good evening"]);
});

// `make test` runs the tests above.

test("an unknown name opens no conversation, and closed teams are not offered", async () => {
  await ann.toList();
  await ann.tap("New message");
  for (const text of ["nobody", "theatre"]) {
    await ann.page.getByRole("searchbox").fill(text);
    await ann.sees("Nothing found");
    await ann.page.keyboard.press("Enter");
    assert.equal(await ann.page.locator(".row, .composer").count(), 0);
  }
});

test("browser and terminal write to each other", async () => {
  await ann.find("李 静");
  await ann.send("250 µg?");
  await eventually(async () => assert.deepEqual(await cy.texts("ann"), ["250 µg?"]));
  await cy.wardpost("send", "ann", "是的 👍");
  await ann.shows(["250 µg?", "是的 👍"]);
  await eventually(async () => assert.equal((await cy.history("ann")).at(-1).state, "read"));
});

// Only the full suite runs the tests below.

test("an integration's STAT stays on top of newer messages, with unread counts", async () => {
  const publish = await ward.integration("lab");
  await ben.toList();
  await publish("ben", "Troponin 412", "stat");
  await cy.wardpost("send", "ben", "one");
  await cy.wardpost("send", "ben", "two");
  await eventually(async () => {
    assert.deepEqual(await ben.page.locator(".subject, .row .name").allTextContents(), [
      "Troponin 412",
      "Bed 4: K 6.1",
      "李 静",
      "Ann Öberg",
    ]);
    assert.deepEqual(await ben.page.locator(".rows .count").allTextContents(), ["1 unread", "2 unread"]);
    assert.equal(await ben.page.title(), "(3) Wardpost");
  });
  await ben.audit();
  await ben.open("李 静");
  await ben.tap("STAT from lab");
  await ben.message("Troponin 412").getByText("Automated message").waitFor();
});

test("a result that a colleague forwards reads as that colleague's word", async () => {
  const publish = await ward.integration("hospital");
  await publish("cy", "Sodium 128", "urgent");
  const { id } = await eventually(async () => (await cy.history("hospital")).at(0) ?? assert.fail("no result yet"));
  await cy.wardpost("forward", id, "ann");
  await ann.openPage("Sodium 128");
  await ann.page.locator(".page-head").getByText("Passed on by 李 静, who says that it is from hospital").waitFor();
  assert.equal(await ann.page.getByText("Automated message").count(), 0);
  await ann.audit();
  await ann.tap("Take");
  await ann.finish();
});

test("a team message shows each member's progress", async () => {
  await ben.toList();
  await ann.find("#icu");
  await ann.send("Handover at 14:00");
  await ben.open("#icu");
  await ben.message("Handover").getByText("Ann Öberg").waitFor();
  await ann.status("Handover", "2 of 3");
  await ann.details("Handover");
  await ann.sees(/Dee Newcomer.*no phone with Wardpost/);
  await eventually(async () => {
    const rows = await ann.page.locator(".members li").allTextContents();
    assert.deepEqual(rows.sort(), ["Ben OkaforRead", "Dee NewcomerNot delivered: call", "李 静Delivered"]);
  });
  await ann.audit();
  await ann.tap("Close");
});

test("a reply to a team page reaches the outsider who paged, whose urgent message stayed marked", async () => {
  const fay = await ward.terminal("fay");
  await ward.ctl("team", "senders", "icu", "anyone");
  await ann.toList();
  await fay.wardpost("send", "--team", "icu", "Fall in room 3", "--lane", "urgent");
  await ann.sees("Fall in room 3");
  await fay.wardpost("send", "--team", "icu", "thank you");
  await ann.row("#icu").getByText("thank you").waitFor();
  await ann.pageRow("Fall in room 3").getByText("Urgent").waitFor();
  await ann.openPage("Fall in room 3");
  await ann.page.locator(".audience", { hasText: "fay" }).waitFor();
  await ann.audit();
  await ann.quickReply("On my way", TAKE);
  await eventually(async () => assert.ok((await fay.texts("#icu")).includes("On my way")));
  await ann.status("Fall in room 3", "Taken by you");
});

test("a team's message reaches an outsider only if it is typed on their page, and an announcement is answered privately", async () => {
  const [gus, hal] = [await ward.terminal("gus"), await ward.terminal("hal")];
  const page = (pager, text, lane) => pager.wardpost("send", "--team", "icu", text, "--lane", lane);
  const replies = async (pager) => (await pager.history("#icu")).filter(({ mine }) => !mine).map(({ text }) => text);
  await ward.ctl("team", "senders", "icu", "anyone");
  await page(gus, "Is bed 2 free?", "routine");
  await ann.toList();
  await ann.open("#icu");
  await ann.details("Is bed 2 free?");
  await ann.tap("Reply privately");
  await ann.page.getByRole("heading", { name: "gus" }).waitFor();
  await ann.send("Bed 2 is free");
  await eventually(async () => assert.deepEqual(await gus.texts("ann"), ["Bed 2 is free"]));
  await page(hal, "Is bed 9 free?", "routine");
  await ann.open("#icu");
  await ann.message("Is bed 9 free?").waitFor();
  assert.equal(await ann.field.getAttribute("placeholder"), "To the team only");
  await ann.audit();
  await ann.send("Between us");

  for (const [pager, text] of [
    [gus, "Bleeding in bed 2"],
    [hal, "Seizure in bed 9"],
  ]) {
    await page(pager, text, "stat");
    await ann.pageRow(text).waitFor();
  }
  await ann.send("Who can take this?");
  await ann.pageRow("Seizure").tap();
  await ann.quickReply("On my way", TAKE);
  await ann.tap("Back");
  await ann.pageRow("Bleeding").press("Enter");
  await ann.shows(["Bleeding in bed 2"]);
  await ann.send("Ben is coming", undefined, TAKE);
  await eventually(async () => assert.deepEqual(await replies(hal), ["On my way"]));
  await eventually(async () => assert.deepEqual(await replies(gus), ["Ben is coming"]));
  await ann.button("Take").waitFor({ state: "detached" });
});

test("read is sent only for a message on screen in a visible, focused page", async () => {
  const pretend = (hidden, focused) =>
    ben.page.evaluate(
      ([value, focus]) => {
        Object.defineProperty(document, "hidden", { value, configurable: true });
        document.hasFocus = () => focus;
      },
      [hidden, focused],
    );
  async function staysUnread(text) {
    await ann.status(text, "Delivered");
    await sleep(1200); // Several times as long as reading takes.
    assert.equal(await ann.message(text).locator(".status").textContent(), "Delivered");
  }
  await ann.open("Ben Okafor");
  await ben.open("Ann Öberg");
  await pretend(true, true);
  await ann.send("while hidden");
  await staysUnread("while hidden");
  await pretend(false, false);
  await staysUnread("while hidden");
  for (const number of [1, 2, 3]) await ann.send(`long ${number}${"\nline".repeat(9)}`);
  await ann.send("below the edge");
  await ben.message("below the edge").waitFor();
  await pretend(false, true);
  await ann.status("while hidden", "Read");
  await staysUnread("below the edge");
  await ben.page.locator(".jump").click();
  await ann.status("below the edge", "Read");
});

test("markup and bidirectional controls in messages and names stay text", async () => {
  const eve = await ward.terminal("eve");
  await eve.wardpost("send", "ann", `${MARKUP} give \u202e01\u202c mg ${"x".repeat(200)}`);
  await ann.open("<b>Eve</b>");
  await ann.shows([`${MARKUP} give [U+202E]01[U+202C] mg ${"x".repeat(200)}`]);
  await ann.sees("<script>1</script>");
  assert.equal(await ann.page.locator("#app :is(img, script, .bar b)").count(), 0);
  await ann.audit();
});

test("both sides see the same safety number, and can mark it verified", async () => {
  await ann.open("Ben Okafor");
  await ben.open("Ann Öberg");
  for (const phone of [ann, ben]) await phone.tap("Details");
  const number = await ann.page.locator(".safety").textContent();
  assert.match(number, /^(\d{5} ){11}\d{5}$/);
  assert.equal(await ben.page.locator(".safety").textContent(), number);
  await ann.tap("The numbers match");
  await ann.sees("Safety number: verified");
  await ann.audit();
  for (const phone of [ann, ben]) await phone.tap("Close");
});

test("search finds an old message, earlier ones load, and delete removes them", async () => {
  const publish = await ward.integration("monitor");
  const texts = Array.from({ length: 90 }, (_, index) => `reading ${index};`);
  await ann.toList();
  await publish("ann", texts);
  await ann.row("monitor").getByText("90 unread").waitFor();
  await ann.tap("Search");
  await ann.page.keyboard.type("READING 55;");
  await ann.searched();
  await ann.row("monitor").getByText("reading 55;").click();
  await ann.page.locator(".found", { hasText: "reading 55;" }).waitFor();
  await ann.page.getByRole("region", { name: "Messages" }).evaluate((list) => list.scrollTo(0, 0));
  await ann.shows(texts.slice(0, 85));
  await publish("ann", "asystole", "stat");
  await ann.tap("STAT from monitor");
  await ann.menu("Open the conversation");

  await ann.tap("Details");
  await ann.tap("Delete conversation");
  await ann.audit();
  await ann.tap("Delete");
  await ann.sees("A page here is still open");
  await ann.tap("Close");
  await ann.shows([]);
  await ann.tap("Take");
  await ann.finish();
  await ann.openPage("asystole", { finished: true });
  await ann.status("asystole", "Done");
  await ann.menu("Open the conversation");
  for (const button of ["Details", "Delete conversation", "Delete"]) await ann.tap(button);
  await ann.button("New message").waitFor();
  await ann.toList(); // The browser's step back comes later, and would close the search.
  await ann.tap("Search");
  await ann.page.keyboard.type("reading");
  await ann.sees("Nothing found");
});

test("a desktop shows two panes and works by keyboard alone", async () => {
  const dee = await Phone.enrolled(ward, "dee", { options: DESKTOP });
  const { keyboard } = dee.page;
  const focused = (locator) => locator.evaluate((element) => element === document.activeElement);
  const tabTo = (locator, key = "Tab") => eventually(async () => assert.ok((await keyboard.press(key), await focused(locator))));
  await tabTo(dee.button("New message"));
  await keyboard.press("Enter");
  await keyboard.type("oberg");
  await tabTo(dee.row("Ann Öberg"));
  await keyboard.press("Enter");
  await dee.field.waitFor();
  await keyboard.type("first line");
  await keyboard.press("Shift+Enter");
  await keyboard.type("second");
  await keyboard.press("Enter");
  await dee.shows(["first line\nsecond"]);
  await dee.row("Ann Öberg").getByText("first line").waitFor();
  await dee.audit();
  await dee.tap("Settings");
  await dee.audit();
});

test("a reused username shows its new holder, and marks the earlier one's messages", async () => {
  await ann.open("Ben Okafor");
  await ward.ctl("user", "deactivate", "ben");
  await ward.ctl("enrol", "ben", "--reuse");
  await ward.staff(["ben", "Ben Newman", "Porter", "", ""]);
  await ward.terminal("ben");
  await ann.send("for the registrar");
  await ann.status("for the registrar", "Not delivered");
  await ann.page.getByRole("heading", { name: "Ben Newman" }).waitFor();
  await ann.page.locator(".message:has-text('Good evening') + .change", { hasText: "From somebody else" }).waitFor();
  await ann.tap("Safety number changed. Tap for details");
  await ann.sees("This number has changed");
  await ann.tap("Close");
  await ann.button("Safety number changed. Tap for details").waitFor({ state: "detached" });
});
