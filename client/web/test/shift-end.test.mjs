// End my shift, for a doctor with roles and a nurse without one, and what their successors then see.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { CRAMPED, PHONE, Phone } from "./phone.mjs";
import { countTaps, TASKS } from "./taps.mjs";
import { eventually, Ward } from "./ward.mjs";

const [MEDICINE, ARREST] = ["Medicine on call", "Arrest team"];
const BREAK_MS = 45 * 60_000;
const ward = new Ward();
/** Marta and Ana end their shifts. The others stay, and Gil, Joy and Sam use terminals. */
let marta, tom, ana, gil, joy, sam;

const sheet = (phone) => phone.page.getByRole("dialog", { name: "End my shift" });
const bar = (phone) => phone.page.getByRole("region", { name: "Your shift" });
const line = (phone, text) => sheet(phone).locator(".moves li", { hasText: text });
const fate = (phone, text, name) => line(phone, text).getByRole("button", { name, exact: true });
const holder = async (role) => (await ward.ctl("role", "show", role)).holder;
const lines = (output) => output.split("\n").filter(Boolean).map(JSON.parse);
const copyOf = (person, text) =>
  eventually(async () => lines(await person.wardpost("search", text, "-o", "json")).find((hit) => hit.text === text) ?? assert.fail(text));

async function page(sender, to, text, ...options) {
  const kind = to.startsWith("%") ? [] : ["--page"];
  return JSON.parse(await sender.wardpost("send", to, text, ...kind, ...options, "-o", "json")).id;
}

async function choose(name) {
  await sheet(marta).locator(".row", { hasText: "Change" }).tap();
  await sheet(marta).locator(".row", { hasText: name }).tap();
}

/** With WP_WEB_PICTURES=1, it also saves the screen. */
async function inspect(phone, name) {
  await phone.audit();
  if (process.env.WP_WEB_PICTURES) await new Camera(phone).cramped(`end-${name}`);
}

async function raisesNoAlarm(...terminals) {
  for (const terminal of terminals) assert.doesNotMatch(await terminal.wardpost("chats"), /: call|has gone|not delivered|not taken over/i);
  for (const phone of [marta, tom, ana]) {
    assert.doesNotMatch(await phone.page.locator("body").innerText(), /: call|has gone|not delivered|not taken over/i);
    assert.equal(await phone.page.locator(".status.failed, .banner.overdue, .banner.stat, .problem").count(), 0);
  }
}

before(async () => {
  await ward.start();
  await ward.staff(
    ...Object.entries({ marta: "Marta Diaz", tom: "Tom Evans", sam: "Sam Berg" }).map((names) => [...names, "Resident", "Medicine"]),
    ...Object.entries({ ana: "Ana Reyes", gil: "Gil Haber", joy: "Joy Okafor" }).map((names) => [...names, "Nurse", "Ward 9"]),
  );
  for (const [role, name] of Object.entries({ med: MEDICINE, arrest: ARREST })) {
    await ward.ctl("role", "add", role, "--name", name);
    await ward.ctl("role", "eligible", role, "marta", "tom", "sam");
  }
  await ward.ctl("role", "assign", "med", "tom", "--until", "14h");
  await ward.ctl("role", "assign", "med", "marta", "--until", "2h");
  [marta, tom, ana, gil, joy, sam] = await Promise.all([
    ...["marta", "tom", "ana"].map((user) => Phone.enrolled(ward, user, { pin: "" })),
    ...["gil", "joy", "sam"].map((user) => ward.terminal(user)),
  ]);
});
after(() => ward.stop());

const OPEN = ["Bed 1 fluids", "Bed 2 potassium 6.4", "Bed 3 cannot sleep", "Bed 4 new rash", "Bed 5 family asks"];

// Only the full suite runs the tests below.

test("a doctor hands a role and five pages to the rota's next holder, and raises no alarm", async () => {
  const answered = await page(gil, "%med", "Bed 6 paracetamol?");
  await marta.openPage("Bed 6");
  await marta.send("Written up");
  await copyOf(gil, "Written up");
  await gil.wardpost("inbox");
  await gil.wardpost("send", "--reply-to", answered, "Thanks!", "--manner", "auto");
  const fluids = await page(gil, "%med", OPEN[0]);
  await page(gil, "%med", OPEN[1], "--lane", "urgent");
  for (const text of OPEN.slice(0, 2)) {
    await marta.openPage(text);
    await marta.tap("Take");
    await marta.status(text, "Taken by you");
  }
  await marta.toList();
  await gil.wardpost("send", "--reply-to", fluids, "The bag is empty now", "--manner", "auto");
  await page(gil, "%med", OPEN[2]);
  await page(joy, "%med", OPEN[3]);
  await page(joy, "marta", OPEN[4], "--lane", "urgent");
  await marta.openPage("Bed 6");
  await marta.message("Thanks!").waitFor();
  await eventually(async () => assert.equal((await copyOf(gil, "Thanks!")).state, "read"));
  await marta.openPage(OPEN[2]);
  await eventually(async () => assert.equal((await copyOf(gil, OPEN[2])).state, "read"));
  await marta.toList();
  await marta.pageRow(OPEN[4]).waitFor();
  await bar(marta)
    .getByText(/Medicine on call until \d\d:\d\d/)
    .waitFor();
  assert.ok((await bar(marta).boundingBox()).height <= 48);
  await inspect(marta, "bar");

  await countTaps(marta, TASKS.endShift, async (finger) => {
    await finger.tap("End my shift");
    await marta.row("Tom Evans").getByText("Next on the rota").waitFor();
    for (const text of [MEDICINE, ...OPEN]) await fate(marta, text, "To Tom Evans").waitFor();
    await line(marta, OPEN[0]).getByText("The bag is empty now").waitFor();
    // Her last word could be a question, so this sixth page goes too unless the doctor says otherwise.
    await fate(marta, "Bed 6", "To Tom Evans").waitFor();
    await line(marta, "Bed 6").getByText("Thanks!").waitFor();
    await line(marta, "Bed 6").getByLabel("Nothing is left to do").check();
    assert.equal(await sheet(marta).locator(".banner:visible").count(), 0);
    await inspect(marta, "doctor");
    await finger.tap("Hand over");
  });
  await bar(marta).getByText("You are off duty. Tom Evans covers.").waitFor();
  assert.equal(await holder("med"), "tom");
  for (const text of OPEN) await tom.pageRow(text).waitFor();
  assert.equal(await tom.pageRow("Bed 6").count(), 0);
  await inspect(marta, "off-duty");
  await raisesNoAlarm(gil, joy);
});

test("what the successor reviews counts as seen, and taking it finishes nothing", async () => {
  await tom.page.getByRole("button", { name: /^Review and take/ }).click();
  const item = (text) => tom.page.locator(".forwarded > li", { hasText: text });
  await item(OPEN[1])
    .getByText(/\d\d:\d\d.*Marta Diaz/)
    .first()
    .waitFor();
  await item(OPEN[4]).getByText("Once you do, nobody else is asked").waitFor();
  assert.equal(await tom.page.getByText("nobody else is asked").count(), 1);
  await inspect(tom, "review");
  await item(OPEN[0]).getByText("The bag is empty now").scrollIntoViewIfNeeded();
  const take = tom.page.getByRole("button", { name: /^Take \d pages/ });
  await eventually(async () => (await take.isVisible()) || (await tom.button("Read them all").click({ timeout: 1000 }), assert.fail()));
  await take.click();
  await tom.lists(OPEN);
  for (const text of OPEN.slice(0, 2)) await eventually(async () => assert.match((await copyOf(gil, text)).status.text, /Taken by Tom/));
  assert.equal((await copyOf(gil, OPEN[0])).work.not_seen, undefined);
  for (const text of OPEN.slice(1, 4)) await marta.pageRow(text).waitFor({ state: "detached" });
  await raisesNoAlarm(gil, joy);

  await marta.tap("Go on duty");
  await marta.button("End my shift").waitFor();
});

test("a nurse hands five pages to a colleague without typing, and no order is left behind", async () => {
  const asked = [11, 12, 13, 14, 15].map((bed) => `Bed ${bed} please review`);
  await ward.ctl("role", "assign", "arrest", "sam", "--until", "1h");
  for (const text of asked) {
    await ana.find(ARREST);
    await ana.send(text);
  }
  await ana.toList();
  const answer = async (text, order) => {
    const { id } = await copyOf(sam, text);
    await sam.wardpost("inbox");
    await sam.wardpost("done", id, order);
  };
  await answer(asked[0], "Hold the warfarin");
  await ana.sees("Hold the warfarin");

  await countTaps(ana, TASKS.endNursesShift, async (finger) => {
    await finger.tap("End my shift");
    await line(ana, asked[0]).getByText("Hold the warfarin").waitFor();
    await sheet(ana).locator(".row", { hasText: "Joy Okafor" }).waitFor();
    assert.deepEqual((await sheet(ana).locator(".row .name").allTextContents()).slice(0, 2).sort(), ["Gil Haber", "Joy Okafor"]);
    await inspect(ana, "nurse-asked");
    await finger.tap(sheet(ana).locator(".row", { hasText: "Joy Okafor" }));
    for (const text of asked) await fate(ana, text, "To Joy Okafor").waitFor();
    await inspect(ana, "nurse");
    await finger.tap("Hand over");
  });
  await bar(ana).getByText("You are off duty").waitFor();
  await copyOf(joy, "Hold the warfarin");
  await answer(asked[1], "Give vitamin K");
  await copyOf(joy, "Give vitamin K");
  for (const text of asked) assert.equal((await copyOf(joy, text)).work.side, "asker");
  await raisesNoAlarm(sam, joy);
});

test("a break lends the role to the usual cover for 45 minutes, and coming back early takes it back", async () => {
  await ward.ctl("role", "assign", "arrest", "marta", "--until", "30h");
  await ward.ctl("user", "cover", "marta", "sam");
  await bar(marta).getByText(ARREST).waitFor();
  await marta.tap("End my shift");
  await sheet(marta).getByLabel("For 45 minutes").tap();
  await marta.row("Sam Berg").getByText("Your usual cover").waitFor();
  await inspect(marta, "break");
  await marta.tap("Hand over");
  await bar(marta)
    .getByText(/You are off duty until \d\d:\d\d/)
    .waitFor();
  const role = JSON.parse(await sam.wardpost("role", "arrest", "-o", "json"));
  assert.deepEqual([role.holder.person, role.next.person], ["sam", "marta"]);
  assert.ok(Math.abs(role.until - Date.now() - BREAK_MS) < 120_000);
  await marta.tap("Go on duty");
  await marta.button("End my shift").waitFor();
  assert.equal(await holder("arrest"), "marta");
});

test("role and duty return by themselves", async () => {
  await bar(marta).getByText(ARREST).waitFor();
  await marta.tap("End my shift");
  await sheet(marta).getByLabel("Until a set time").tap();
  const back = Math.ceil((Date.now() + 15_000) / 60_000) * 60_000;
  await sheet(marta)
    .getByLabel("Back at")
    .fill(new Date(back - new Date().getTimezoneOffset() * 60_000).toISOString().slice(0, 16));
  await marta.tap("Hand over");
  await marta.button("Go on duty").waitFor();
  assert.equal(await holder("arrest"), "sam");
  await marta.button("End my shift").waitFor({ timeout: 120_000 });
  await bar(marta).getByText(ARREST).waitFor();
});

test("a doctor passes one of two roles on, sends one page elsewhere, finishes a typed thanks, and stays on duty", async () => {
  await ward.ctl("role", "assign", "med", "marta", "--until", "1h");
  await marta.pageRow(OPEN[3]).waitFor();
  const thanked = await page(gil, "%med", "Bed 21 laxative?");
  await marta.openPage("Bed 21");
  await marta.send("Senna");
  await marta.toList();
  await copyOf(gil, "Senna");
  await gil.wardpost("inbox");
  await gil.wardpost("send", "--reply-to", thanked, "Thank you", "--manner", "auto");
  await page(gil, "%med", "Bed 22 wound");
  await page(gil, "marta", "Bed 23 letter");
  await marta.tap("End my shift");
  await sheet(marta).getByLabel("I stay on duty").tap();
  await line(marta, ARREST).getByRole("button").tap();
  await inspect(marta, "who");
  await marta.choose("It stays with me");
  await line(marta, "Bed 22").getByRole("button").tap();
  await marta.page.getByRole("dialog").last().locator(".row", { hasText: "Sam Berg" }).tap();
  await line(marta, "Thank you").getByLabel("Nothing is left to do").check();
  await fate(marta, "Bed 23", "Stays with me").waitFor();
  await fate(marta, MEDICINE, "To Tom Evans").waitFor();
  await inspect(marta, "two-roles");
  for (const layout of [CRAMPED.narrow, CRAMPED.large]) await marta.layout(layout).then(() => marta.audit());
  await marta.layout(PHONE);
  await marta.tap("Hand over");
  await sheet(marta).waitFor({ state: "detached" });
  assert.deepEqual([await holder("med"), await holder("arrest")], ["tom", "marta"]);
  assert.equal((await copyOf(sam, "Bed 22 wound")).work.forwarded_by.person, "marta");
  await eventually(async () => assert.ok((await copyOf(gil, "Bed 21 laxative?")).work.finished));
  assert.equal(await tom.pageRow("Bed 22").count(), 0);
  await marta.button("End my shift").waitFor();
});

test("a refused forward is shown, and the user stays on duty with the page", async () => {
  const id = await page(gil, "marta", "Bed 24 cannula");
  await gil.wardpost("forward", id, "sam", "--add"); // Sam waits for the answer, so he cannot also give it.
  await marta.tap("End my shift");
  await fate(marta, "Bed 22", "Handed over").waitFor();
  await choose("Sam Berg");
  await fate(marta, "Bed 24", "To Sam Berg").waitFor();
  await marta.tap("Hand over");
  await marta.sees("“Bed 24 cannula” is still yours");
  await fate(marta, "Bed 23", "Handed over").waitFor();
  await fate(marta, "Bed 24", "To Sam Berg").waitFor();
  await inspect(marta, "refused");
  await marta.choose("Close");
  await marta.button("End my shift").waitFor();
});

test("a successor who cannot be reached is warned about, and without a connection nothing changes", async () => {
  await ward.ctl("role", "assign", "arrest", "marta", "--until", "30h");
  await bar(marta).getByText(ARREST).waitFor();
  await sam.wardpost("stop");
  await marta.tap("End my shift");
  await choose("Sam Berg");
  await marta.sees("Sam Berg has a phone that will not ring now. Call them before you leave.");
  await marta.button("Hand over anyway").waitFor();
  await inspect(marta, "unreachable");
  await choose("Tom Evans");
  await ward.gateways("kill");
  await marta.tap("Hand over");
  await marta.sees("There is no connection, so nothing has changed");
  await inspect(marta, "offline");
  await fate(marta, ARREST, "To Tom Evans").waitFor();
  assert.equal(await holder("arrest"), "marta");
  await ward.gateways("start");
  await eventually(async () => {
    await marta.page
      .getByRole("button", { name: /^Hand over/ })
      .click({ timeout: 2000 })
      .catch(() => undefined);
    await marta.button("Go on duty").waitFor({ timeout: 2000 });
  });
  assert.equal(await holder("arrest"), "tom");
  await tom.pageRow("Bed 24").waitFor();
});
