// Room for the conversation, and the composer: cramped screens, banners, quick replies, drafts and time zones.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { CRAMPED, Phone, PHONE } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const ward = new Ward();
let ann, sam, namesake;

const received = (texts) => eventually(async () => assert.deepEqual((await sam.texts("ann")).slice(-texts.length), texts));

async function openSam() {
  await ann.toList();
  await ann.page.locator(".row", { hasText: "Cardiology" }).press("Enter"); // See Phone.open.
}

/** The height of what is on screen of an element, and not covered at its middle. */
const heightInView = (locator, view) =>
  locator.evaluate((element, { y, width, height }) => {
    const box = element.getBoundingClientRect();
    const [top, bottom] = [Math.max(box.top, y), Math.min(box.bottom, y + height)];
    const uppermost = document.elementFromPoint(box.x + Math.min(box.width / 2, 30), (top + bottom) / 2);
    return box.right <= width && element.contains(uppermost) ? bottom - top : 0;
  }, view);

before(async () => {
  await ward.start();
  await ward.ctl("policy", "set", "stat_deadline_s", "10");
  await ward.staff(
    ["ann", "Ann Öberg", "Nurse", "Intensive care", ""],
    ["sam", "Sam Haddad", "Registrar", "Cardiology", ""],
    ["sam2", "Sam Haddad", "Porter", "Theatres", ""],
  );
  [sam, namesake] = [await ward.terminal("sam"), await ward.terminal("sam2")];
  ann = await Phone.enrolled(ward, "ann", { pin: "" });
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("two people with one name differ in the list and the header", async () => {
  for (const sender of [sam, namesake]) await sender.wardpost("send", "ann", "hello");
  const both = ["Porter, Theatres sam2", "Registrar, Cardiology sam"];
  await eventually(async () => assert.deepEqual((await ann.page.locator(".row .identity").allTextContents()).sort(), both));
  await openSam();
  const header = ann.page.locator(".conversation header :is(h1, .detail)");
  await eventually(async () => assert.deepEqual(await header.allTextContents(), ["Sam Haddad (sam)", "Registrar, Cardiology"]));
});

test("a misspelt name is marked in the search and in the choice of a cover", async () => {
  async function marked() {
    await ann.page.getByRole("searchbox").fill("Hadad");
    await ann.page.locator(".row", { hasText: "Cardiology" }).getByText("Similar spelling").waitFor();
    await ann.page.getByRole("searchbox").fill("");
    await ann.page.keyboard.press("Escape");
  }
  await ann.toList();
  await ann.tap("End my shift");
  await marked();
  await ann.page.getByRole("searchbox").waitFor({ state: "detached" });
  await ann.tap("New message");
  await marked();
  await ann.button("New message").waitFor();
  await openSam();
});

test("a quick reply leaves only with Send", async () => {
  await ann.button("Busy").dblclick();
  await ann.button("Received").tap();
  await ann.button("On my way").tap();
  await ann.button("Send").tap();
  await received(["hello", "On my way"]);
});

test("an input method's Enter sends nothing", async () => {
  await ann.page.evaluate(() => {
    const { matchMedia } = window;
    window.matchMedia = (query) => (query === "(pointer: fine)" ? { matches: true } : matchMedia(query));
  });
  const devtools = await ann.context.newCDPSession(ann.page);
  const enter = (windowsVirtualKeyCode) =>
    devtools.send("Input.dispatchKeyEvent", { type: "rawKeyDown", key: "Enter", windowsVirtualKeyCode });
  await ann.field.tap();
  await ann.page.locator("textarea:focus").waitFor();
  await devtools.send("Input.imeSetComposition", { text: "とうよ", selectionStart: 3, selectionEnd: 3 });
  await enter(13);
  await devtools.send("Input.insertText", { text: "投与" });
  await enter(229); // Safari's order: the composition has already ended.
  await devtools.send("Input.insertText", { text: "しない" });
  await enter(13);
  await received(["On my way", "投与しない"]);
});

test("a draft survives a restart with its priority, and ends when it is sent", async () => {
  await ann.tap("STAT");
  await ann.field.fill("Bed 4 has fallen");
  await ann.toList();
  await ann.sees("Unsent STAT draft");
  // The device answers in order, so the draft is stored once a later request has been answered.
  await ann.tap("Search");
  await ann.page.getByRole("searchbox").fill("投与");
  await ann.page.getByRole("list", { name: "Messages" }).waitFor();
  await ann.toList();
  await ann.page.reload();
  await openSam();
  assert.equal(await ann.field.inputValue(), "Bed 4 has fallen");
  await ann.tap("Send");
  await received(["Bed 4 has fallen"]);
  assert.equal((await sam.history("ann")).at(-1).lane, "stat");
  await ann.toList();
  await ann.page.reload();
  await openSam();
  assert.equal(await ann.field.inputValue(), "");
});

test("a long message folds", async () => {
  await sam.wardpost("send", "ann", `Plan:${"\nanother step".repeat(30)}`);
  const hidden = () =>
    ann
      .message("Plan:")
      .locator(".text")
      .evaluate((text) => text.scrollHeight - text.clientHeight);
  assert.ok((await hidden()) > 400);
  await ann.tap("Show all");
  await eventually(async () => assert.equal(await hidden(), 0));
});

test("times follow the device's zone, also those already on screen", async () => {
  const { written } = (await sam.history("ann")).at(-1);
  const devtools = await ann.context.newCDPSession(ann.page);
  for (const timeZone of ["Pacific/Chatham", "America/St_Johns"]) {
    await devtools.send("Emulation.setTimezoneOverride", { timezoneId: timeZone });
    const local = new Date(written).toLocaleTimeString("en-GB", { timeZone, timeStyle: "short" });
    await ann.message("Plan:").locator("time", { hasText: local }).waitFor();
  }
});

test("under every banner, a cramped screen keeps the name, the messages and Send", async () => {
  await ann.sees("No answer: call");
  await ann.send("Any news?");
  await sam.wardpost("duty", "off", "sam2");
  await namesake.wardpost("send", "ann", "Bed 7 has a raised troponin, please call", "--lane", "stat");
  await ann.sees("Also: Your STAT to Sam Haddad (sam): No answer: call");
  await ann.field.blur(); // The duty status is fetched when the focus moves.
  await ann.field.fill("A reply that is long enough to need several lines of the field. ".repeat(3));
  await ann.sees("is off duty");
  const banners = ann.page.locator("aside .banner").filter({ visible: true });
  const atOnce = { ...CRAMPED.narrow, text: "200%", keyboard: 240 };
  for (const layout of [...Object.values(CRAMPED), atOnce]) {
    const view = await ann.layout(layout);
    await eventually(async () => {
      assert.equal(await banners.count(), 1);
      assert.ok((await heightInView(banners, view)) >= 44);
      assert.ok((await heightInView(ann.page.getByRole("heading", { name: "Sam Haddad" }), view)) >= 20);
      assert.ok((await heightInView(ann.page.getByRole("region", { name: "Messages" }), view)) >= (layout === atOnce ? 60 : 120));
      assert.ok((await heightInView(ann.button("Send"), view)) > 43);
      assert.equal(await ann.page.locator(".jump").count(), 0, "the list stays at its end");
    });
    if (layout === CRAMPED.large) await ann.audit();
  }
  await ann.layout(PHONE);
  await ann.allBanners();
  await banners.nth(1).waitFor();
  const [incoming, overdue] = await banners.evaluateAll((all) => all.map((banner) => getComputedStyle(banner).backgroundColor));
  assert.notEqual(incoming, overdue);
  await ann.audit();
});
