// Routine paging on a ward: the list, answering in one step, and what happens when things change.
// With WP_WEB_PICTURES=1, it saves its screens as build/screenshots/routine-NAME.png.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { startNotifications } from "./notifications.mjs";
import { CRAMPED, Phone, PHONE, TAKE } from "./phone.mjs";
import { countTaps, TASKS } from "./taps.mjs";
import { eventually, Ward } from "./ward.mjs";

const ROLE = "Medicine on call";
const ALDER = "Bed 12 Mr Alder can't sleep, can he have something?";
const BIRCH = "Bed 14 Mrs Birch: glucose 19.8";
const COLE = "Bed 3 Mr Cole: 2 kg up, ankles swollen. Extra furosemide?";
const ENG = "Bed 6 Mrs Eng: sats 88 on 4 litres, working hard to breathe";
const OTHERS = ["Bed 1 Mr Frost: drug chart is full", "Bed 2 Ms Gray: nausea", "Bed 5 Mr Holt: cannula out", "Bed 8 Mrs Ito: fluids?"];
const ward = new Ward();
let ana, marta, gil, hana, tom;

const inSection = (phone, name, subjects) => eventually(async () => assert.deepEqual(await phone.section(name), subjects));
const rowSays = (phone, page, text) => phone.pageRow(page).getByText(text).waitFor();

/** Audits the screen, also at 200% type. */
async function check(phone, name) {
  await phone.audit();
  await phone.layout(CRAMPED.large);
  await phone.audit();
  await phone.layout(PHONE);
  if (!process.env.WP_WEB_PICTURES) return;
  await new Camera(phone).single(`routine-${name}`);
  await new Camera(phone).cramped(`routine-${name}-cramped`);
}

async function page(text, to = ROLE) {
  await ana.find(to);
  await ana.send(text);
  await ana.toList();
}

async function choose(phone, name) {
  await phone.page.getByRole("searchbox").fill(name);
  await phone.page.getByRole("dialog").last().locator(".row", { hasText: name }).click();
}

before(async () => {
  await ward.start();
  const allowNotifications = await startNotifications(ward);
  await ward.staff(
    ["ana", "Ana Reyes", "Nurse", "Ward 9", ""],
    ["gil", "Gil Haber", "Nurse", "Ward 7", ""],
    ["marta", "Marta Diaz", "Resident", "Medicine", ""],
    ["tom", "Tom Evans", "Resident", "Surgery", ""],
    ["hana", "Hana Sato", "Pharmacist", "Pharmacy", "pharmacy"],
  );
  await ward.ctl("role", "add", "medicine", "--name", ROLE, "--phone", "4711");
  await ward.ctl("role", "assign", "medicine", "marta", "--until", "8h");
  await ward.ctl("team", "senders", "pharmacy", "anyone");
  [gil, tom] = [await ward.terminal("gil"), await ward.terminal("tom")];
  [ana, marta, hana] = await Promise.all(["ana", "marta", "hana"].map((user) => Phone.enrolled(ward, user, { pin: "" })));
  for (const phone of [ana, marta]) await allowNotifications(phone);
});
after(() => ward.stop());

test("a routine page is answered and finished in two taps, and thanked for in two", async () => {
  await page(ALDER);
  await rowSays(ana, ALDER, "Delivered");
  await inSection(marta, "Needs me", [ALDER]);
  await countTaps(marta, TASKS.finishQuickly, async (finger) => {
    await finger.tap(marta.pageRow(ALDER));
    await rowSays(ana, ALDER, /Seen \d\d:\d\d/);
    await check(marta, "asked");
    await finger.tap("“Ordered” and finish");
  });
  await inSection(marta, "Waiting for others", [ALDER]);
  await rowSays(marta, ALDER, "Ana Reyes has not seen your answer");
  await inSection(ana, "Needs me", [ALDER]);
  await countTaps(ana, TASKS.thank, async (finger) => {
    await finger.tap(ana.pageRow(ALDER));
    await ana.shows([ALDER, "Ordered"]);
    await check(ana, "answered");
    await finger.tap("Thanks");
  });
  await Promise.all([ana.lists([]), marta.lists([])]);
});

// Only the full suite runs the tests below.

test("eight pages fit the list, the unread ones first and the oldest on top, and chats are one tap away", async () => {
  await marta.page.goto("about:blank");
  for (const text of [BIRCH, COLE]) await page(text);
  await rowSays(ana, COLE, "Not on their phone yet");
  for (const text of [...OTHERS, ALDER]) await gil.wardpost("send", "%medicine", text);
  await gil.wardpost("send", "%medicine", ENG, "--lane", "urgent");
  await tom.wardpost("send", "marta", "Hold the vancomycin in bed 9");
  await marta.page.goto(ward.url);
  await marta.openPage(BIRCH);
  await rowSays(ana, BIRCH, "Seen");
  await marta.toList();
  await inSection(marta, "Needs me", [ENG, COLE, ...OTHERS, ALDER, BIRCH]);
  const [frame, last] = await Promise.all([marta.page.locator(".scroll.rows"), marta.pageRow(BIRCH)].map((part) => part.boundingBox()));
  assert.ok(last.y + last.height <= frame.y + frame.height, JSON.stringify({ frame, last }));
  await check(marta, "list");
  await marta.tap("Chats 1 unread");
  const chat = await marta.row("Tom Evans").boundingBox();
  assert.ok(chat.y >= frame.y && chat.y + chat.height <= frame.y + frame.height);
  await marta.tap("Pages 8");
});

test("Undo holds back a typed answer, and no row moves when the wait ends or the answer is read", async () => {
  await marta.openPage(COLE);
  await marta.field.fill("Give 400 mg");
  await check(marta, "typed");
  await marta.tap("Send and finish");
  await marta.tap("Undo");
  assert.equal(await marta.field.inputValue(), "Give 400 mg");
  await marta.field.fill("");
  await marta.toList();
  await countTaps(marta, TASKS.finishTyped, async (finger) => {
    await finger.tap(marta.pageRow(COLE));
    await finger.tap(marta.field);
    await finger.write("Give 40 mg");
    await finger.tap("Send and finish");
  });
  await marta.button("Undo").waitFor();
  const places = () => marta.page.locator(".page-row").evaluateAll((rows) => rows.map((row) => row.getBoundingClientRect().y));
  const before = await places();
  await marta.page.keyboard.press("Shift");
  await inSection(ana, "Needs me", [COLE]);
  await rowSays(ana, COLE, "Give 40 mg");
  await check(ana, "waiting");
  await marta.page.keyboard.press("Shift");
  await ana.openPage(COLE);
  await ana.shows([COLE, "Give 40 mg"]);
  await rowSays(marta, COLE, "Moved to Finished pages");
  assert.deepEqual(await places(), before);
});

test("a quiet text rings nobody and leaves the page done, and a search names a reply's page", async () => {
  await marta.page.evaluate(() => {
    window.rings = 0;
    navigator.vibrate = () => ++window.rings;
  });
  await ana.field.fill("Given at ten");
  await ana.button("Send and ask again").waitFor();
  await check(ana, "quietly");
  await ana.tap("Send quietly");
  await ana.leave("Thanks");
  await ana.lists([BIRCH]);
  await marta.tap("Search");
  await marta.page.getByRole("searchbox").fill("given");
  await rowSays(marta, "Given at ten", "Mr Cole");
  await check(marta, "search");
  await marta.pageRow("Given at ten").click();
  await marta.status(COLE, "Done");
  assert.equal(await marta.page.evaluate(() => window.rings), 0);
});

test("Urgent nudges without a text, and Correct changes the page for a reader who has not taken it", async () => {
  await ana.openPage(BIRCH);
  await ana.page.getByRole("link", { name: `Call ${ROLE}` }).waitFor(); // Its holder has no number of her own.
  await check(ana, "own");
  await ana.tap("Urgent");
  await ana.tap("Send an urgent reminder");
  await ana.shows([BIRCH, "Please look at this page."]);
  await eventually(async () => assert.equal(await marta.page.evaluate(() => window.rings), 1));
  await marta.toList();
  await marta.pageRow(BIRCH).locator(".tag.urgent").waitFor();
  await marta.openPage(BIRCH);
  await marta.message("Please look at this page.").locator(".tag.urgent").waitFor();
  await check(marta, "pressed");
  await marta.toList();
  await inSection(marta, "Needs me", [ENG, BIRCH, ...OTHERS, ALDER]);
  await ana.button("More actions").press("Enter");
  await check(ana, "menu");
  await ana.choose("Close");
  await ana.tap("Correct");
  await ana.page.getByLabel("The whole page, corrected").fill(BIRCH.replace("14", "41"));
  await check(ana, "correct");
  await ana.choose("Send the correction");
  const corrected = BIRCH.replace("14", "41");
  await marta.openPage("Bed 41");
  for (const phone of [ana, marta]) await phone.shows([corrected, "Please look at this page.", corrected]);
  await check(marta, "corrected");
});

test("the reason for a Can't stands on the asker's row, and her next step is somebody else", async () => {
  await marta.openPage("Bed 41");
  await marta.tap("Can't");
  await check(marta, "cant");
  await marta.choose("Not my patient");
  await ana.toList();
  await rowSays(ana, "Bed 41", "Not my patient");
  await check(ana, "declined");
  await ana.openPage("Bed 41");
  assert.equal(await ana.page.locator(".button.call, .status.failed").count(), 0);
  await ana.tap("Ask somebody else");
  await choose(ana, "Tom Evans");
  await ana.choose("Ask Tom Evans");
  await ana.status("Bed 41", "Waiting for Tom Evans");
});

test("On my way offers to take the page, so that her Thanks does not end it", async () => {
  await page("Bed 7 Mr Kent has fallen");
  await marta.openPage("Bed 7");
  await marta.quickReply("On my way", TAKE);
  await ana.openPage("Bed 7");
  await ana.status("Bed 7", "Taken by Marta Diaz");
  await ana.leave("Thanks");
  await marta.sees("Thanks");
  await marta.status("Bed 7", "Taken by you");
});

test("closing the window while an answer waits for Undo asks first, and sends it", async () => {
  await marta.field.fill("No injury");
  await marta.tap("Send and finish");
  await marta.button("Undo").waitFor();
  const asked = marta.page.waitForEvent("dialog");
  await marta.page.close({ runBeforeUnload: true });
  await (await asked).dismiss();
  await rowSays(ana, "Bed 7", "No injury");
});

test("a doctor is told before she answers that the nurse has gone, and is offered the cover", async () => {
  await marta.openPage(OTHERS[1]);
  await marta.tap("Take");
  await gil.wardpost("duty", "off", "ana");
  await marta.field.fill("Ondansetron 4 mg");
  await marta.sees("Gil Haber is off duty");
  await check(marta, "away");
  await marta.tap("Choose who gets it");
  await marta.page.getByText("Covers for Gil Haber").click();
  await marta.choose("Let Ana Reyes take over from Gil Haber");
  await marta.finish("Send and finish");
  await ana.openPage(OTHERS[1]);
  await ana.sees("Ondansetron 4 mg");
});

test("somebody outside a team asks it with a page, or announces something in its chat", async () => {
  await ana.find("#pharmacy");
  await ana.field.fill("Bed 4 Mr Jones: the 14:00 meropenem is missing");
  await check(ana, "ask");
  await ana.tap("Send");
  await hana.openPage("meropenem");
  await hana.send("Sending it up now", undefined, TAKE);
  await ana.status("meropenem", "Taken by Hana Sato");
  await ana.sees("Sending it up now");

  await ana.find("#pharmacy");
  await ana.tap("Announce");
  await ana.send("Our tube station is down today");
  await hana.open("#pharmacy");
  await hana.details("tube station");
  assert.equal(await hana.page.getByRole("group", { name: "Quick replies" }).count(), 0);
  await hana.choose("Reply privately");
  await hana.page.getByRole("heading", { name: "Ana Reyes" }).waitFor();
  await hana.lists(["Bed 4 Mr Jones: the 14:00 meropenem is missing"]);
});
