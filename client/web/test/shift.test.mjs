// Two nurses swap two shared phones between two shifts, and sign in through Apache and an OpenID provider.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Authenticator } from "./authenticator.mjs";
import { Phone, PIN, TAKE } from "./phone.mjs";
import { SharedPhone } from "./shift.mjs";
import { SignOn } from "./sign-on.mjs";
import { eventually, filesWith, Ward } from "./ward.mjs";

const [ANNIKA, BEATRIZ, DOCTOR, COVER] = ["Annika Lee", "Beatriz Sol", "Omar Haddad", "Cyrus Berg"];
const ROLE = "Charge nurse";
const DONE = "Bed 1 Quill: chest pain";
const OPEN = "Bed 2 Marsh: potassium is due";
const SENT = "Bed 3 Nyberg: please review";
const CHAT = "Is the Okonjo chart with you?";
const DRAFT = "Half a thought about Pemberton";
const HERS = [ANNIKA, "annika", DONE, OPEN, SENT, CHAT, DRAFT];
const OTHER = "Bed 9 Tanaka: needs a new line";

const ward = new Ward();
let signOn, one, two, omar, cyrus;

const devices = async (user) => (await ward.ctl("device", "list", user)).devices;
const retired = (user) => eventually(async () => assert.deepEqual(await devices(user), []));
const dialog = (phone) => phone.page.getByRole("dialog").last();
const sendTo = (user, text, lane = "routine") => cyrus.wardpost("send", user, text, "--lane", lane);

/** The browser has only what it had before anybody signed in, and `kept`. `before` is what it held during the session. */
async function assertEmpty(phone, before, kept = []) {
  const { keys, files, cached, local, ...rest } = await eventually(async () => {
    const contents = await phone.contents();
    assert.deepEqual(Object.keys(contents.local).sort(), [...kept, "wardpost-shared"].sort());
    return contents;
  });
  assert.deepEqual(rest, { session: {}, cookie: "", notifications: [], place: [new URL(ward.url).href, null, "Wardpost"] });
  assert.ok(before.files["store.db"] > 0 && before.keys.length === 1);
  assert.deepEqual([files["store.db"], files["store.db-wal"], files["store.db-journal"]], [0, 0, 0]);
  assert.ok(!keys.includes(before.keys[0]));
  const app = readFileSync(join(ward.app, "SHA256SUMS"), "utf8");
  assert.deepEqual(
    cached.filter((name) => !app.includes(name)),
    ["config.json"],
  );
  assert.equal(phone.subscribed, false);
  return local;
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["annika", ANNIKA, "Nurse", "Ward 4", ""],
    ["beatriz", BEATRIZ, "Nurse", "Ward 4", ""],
    ["omar", DOCTOR, "Registrar", "Cardiology", ""],
    ["cyrus", COVER, "Nurse", "Ward 4", ""],
  );
  for (const [policy, value] of Object.entries({ history_hours: 72, shift_hours: 13, stat_deadline_s: 600, urgent_deadline_s: 600 }))
    await ward.ctl("policy", "set", policy, String(value));
  await ward.ctl("user", "cover", "annika", "cyrus");
  signOn = await SignOn.start(ward, ["annika", "beatriz", "omar"]);
  [one, two] = [new SharedPhone(ward), new SharedPhone(ward)];
  [omar, cyrus] = await Promise.all([Phone.enrolled(ward, "omar"), ward.terminal("cyrus"), one.launch(`${ward.url}?shared`), two.launch()]);
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("two nurses swap phones between shifts, and each finds her own work and nothing of the other's", async () => {
  // The first shift.
  await two.tap("Several people share this device");
  await Promise.all([one.signIn(signOn, "annika", ANNIKA), two.signIn(signOn, "beatriz", BEATRIZ)]);
  await sendTo("beatriz", OTHER, "urgent");
  await omar.find(ANNIKA);
  await omar.send(CHAT);
  await omar.send(DONE, "STAT");
  await one.openPage(DONE);
  await one.send("With her now", undefined, TAKE);
  await one.tap("Done");
  await sendTo("annika", OPEN, "urgent");
  await one.openPage(OPEN);
  await one.send("Drawing it up", undefined, TAKE);
  await one.open(DOCTOR);
  await one.send(SENT, "Urgent");
  await omar.openPage(SENT);
  await omar.send("After the round", undefined, TAKE);
  await one.status(SENT, `Taken by ${DOCTOR}`);
  await one.message("After the round").waitFor();
  await one.open(DOCTOR);
  await one.field.fill(DRAFT);
  await one.toList();
  await one.page.evaluate((text) => navigator.clipboard.writeText(text), CHAT);
  await sendTo("annika", "Unread at the end of the shift");
  await one.sees("Unread at the end");
  await one.page.waitForTimeout(2000); // Asking for notifications can delete one that is about to appear.
  const during = await one.contents();
  assert.ok(during.notifications.includes("New message"), `${during.notifications}`);

  await one.tap("Sign out");
  await dialog(one).getByRole("list", { name: "Pages for you" }).getByText(OPEN).waitFor();
  await one.sees("erases your messages and 1 unsent draft");
  await one.choose("Only sign out");
  await Promise.all([one.sees("Nobody is signed in"), two.signOut()]);
  await assertEmpty(one, during);
  await one.hides(...HERS);
  assert.equal(await one.page.evaluate(() => navigator.clipboard.readText()), "");
  await Promise.all([retired("annika"), retired("beatriz")]);

  // Between the shifts, chat waits, a STAT goes to her cover long before its deadline, and an urgent page needs a call.
  await omar.open(ANNIKA);
  await omar.send("Thanks for today");
  await omar.send("Bed 5 Ueda: is the drip running?", "Urgent");
  await omar.status("Bed 5", `${ANNIKA} has signed out: choose somebody`);
  await omar.page.locator(".page-head .status.failed").waitFor();
  await omar.tap("New page");
  await omar.send("Bed 6 Voss: has fallen", "STAT");
  const covered = await eventually(async () => (await cyrus.history("omar")).find(({ text }) => text.includes("Bed 6")) ?? assert.fail());
  await cyrus.wardpost("ack", covered.id);
  await omar.status("Bed 6", `Taken by ${COVER}`);

  // Neither Apache nor the provider remembers her, and Back leads to nothing of hers.
  for (let steps = await one.page.evaluate(() => history.length); steps > 2; steps--) {
    await one.page.goBack();
    await one.hides(...HERS);
  }
  await one.page.goto(signOn.url);
  assert.equal(await one.page.getByLabel("Username").inputValue(), "");
  await one.page.goto(ward.url);

  // The second shift.
  assert.ok(one.rings > 0 && one.alerted);
  for (const phone of [one, two]) Object.assign(phone, { rings: 0, alerted: false });
  await Promise.all([one.signIn(signOn, "beatriz", BEATRIZ), two.signIn(signOn, "annika", ANNIKA)]);
  await one.lists([OTHER]);
  await one.hides(...HERS);
  await one.tap("Finished pages");
  await one.hides(...HERS);
  await one.find(DOCTOR);
  assert.deepEqual([await one.field.inputValue(), await one.texts()], ["", []]);

  for (const [text, taker] of [
    [OPEN, "you"],
    [SENT, DOCTOR],
  ]) {
    await two.openPage(text);
    await two.status(text, `Taken by ${taker}`);
  }
  await two.toList();
  await two.hides(BEATRIZ, OTHER);
  await two.page
    .getByRole("region", { name: "Your earlier sign-ins" })
    .getByText(/\d\d:\d\d to .*\(shared\)/)
    .waitFor();
  await two.openPage(DONE, { finished: true });
  await two.shows([DONE, "With her now"]);
  await two.status(DONE, "Done");
  await two.open(DOCTOR);
  await two.shows([CHAT, "Thanks for today"]);
  assert.deepEqual([one.rings, two.rings, two.alerted, (await two.contents()).notifications], [0, 0, false, []]);

  // What she wrote on either phone is verified, and her keys have not changed.
  await two.send("Back again");
  await omar.open(ANNIKA);
  await omar.message("Back again").waitFor();
  assert.equal(await omar.page.getByText("Safety number changed").count(), 0);
  await omar.tap("Details");
  await omar.sees("There is no safety number");
  await omar.choose("Close");
  const written = (await cyrus.history("annika")).filter(({ mine }) => !mine);
  assert.deepEqual(
    written.map(({ text, caution, changed, unauthenticated }) => [text, caution, changed, unauthenticated]),
    [["Drawing it up", undefined, undefined, undefined]],
  );
  await omar.openPage(SENT);
  assert.equal(await omar.page.locator(".caution").count(), 0);
  assert.deepEqual(filesWith(ward.cluster, [DONE, OPEN, SENT, CHAT, DRAFT, OTHER]).found, []);
  assert.deepEqual(filesWith(one.profile, [DONE, OPEN, SENT, CHAT, DRAFT]).found, []);
  assert.deepEqual([...one.faults, ...two.faults], []);
});

test("Settings says what history and shared devices cost, and lists the sign-ins", async () => {
  await two.toList();
  await two.audit();
  await two.tap("Settings");
  for (const text of ["your messages of the last 72 hours", "no forward secrecy", "not part of safety numbers"]) await two.sees(text);
  await two.hides("Erase this device");
  await two.audit();
  await two.choose("Your sign-ins");
  await two.sees("call the help desk now");
  await eventually(async () =>
    assert.match((await dialog(two).locator("li").allInnerTexts()).join("|"), /^[^|]*this device[^|]*\|[^|]* to /),
  );
  await two.choose("Close");
  await two.page.getByText("call the help desk now").waitFor({ state: "detached" });
  await two.choose("Close");
});

test("signing out offers to hand over a role and its pages, and another tab keeps nothing", async () => {
  await ward.ctl("role", "add", "charge", "--name", ROLE);
  await ward.ctl("role", "eligible", "charge", "annika", "beatriz");
  await ward.ctl("role", "assign", "charge", "annika", "--until", "8h");
  await sendTo("%charge", "Bed 7 Weiss: needs a bed upstairs");
  await two.openPage("Bed 7");
  await two.tap("Take");
  await two.send("Asking");
  await two.field.fill(DRAFT);

  const first = two.page;
  await first.evaluate(() => (window.stale = true));
  two.page = await two.context.newPage();
  await two.page.goto(ward.url);
  await two.tap("Use it here");
  await first.waitForFunction(() => !window.stale && document.body.textContent.includes("open in another tab"));
  assert.equal(await first.title(), "Wardpost");
  await first.close();

  await two.unlock();
  await two.button("New message").waitFor();
  await two.tap("Sign out");
  await dialog(two).locator(".row", { hasText: "Your usual cover" }).click();
  await dialog(two).locator(".row", { hasText: BEATRIZ }).click();
  await two.button(`To ${BEATRIZ}`).first().waitFor();
  await two.audit();
  await two.choose("Hand over and sign out");
  await two.sees("Nobody is signed in");
  await two.audit();
  await one.toList();
  await one.sees(`${ROLE} until`);
  await one.pageRow("Bed 7").waitFor();
  assert.ok((await ward.ctl("user", "list")).users.find(({ user }) => user === "annika").off_duty);
});

test("a locked phone names only its holder, and marks nothing read", async () => {
  await one.tap("Lock");
  await omar.find(BEATRIZ);
  await omar.send("Are you there?");
  await omar.status("Are you there?", "Delivered");
  await one.sees(/\d unread message/);
  await one.tap("Sign out");
  await one.sees("hands over no role or page");
  await one.hides(ROLE, DOCTOR, COVER, OTHER, "Bed 7", "Are you there?");
  await one.audit();
  await one.choose("Stay signed in");
  await one.unlock();
  await one.row(DOCTOR).locator(".count").waitFor();
  await omar.status("Are you there?", "Delivered");
});

test("signing out offline shows what is unsent, and reaches the cluster later without ending her next session", async () => {
  await one.open(DOCTOR);
  await one.installed();
  await ward.gateways("kill");
  await one.send("Written in the lift");
  const during = await one.contents();
  await one.beginSignOut();
  await dialog(one).getByRole("list", { name: "Messages not sent" }).getByText("Written in the lift").waitFor();
  await one.audit();
  await one.choose("Stay signed in");

  await one.toList();
  await one.tap("Lock");
  await one.tap("Sign out");
  await one.choose("Sign out now");
  await one.sees("1 message has not been sent");
  await one.hides("Written in the lift", DOCTOR);
  await one.choose("Erase 1 message and sign out");
  await one.sees("1 message was not sent");
  await one.sees("has not reached the hospital's servers yet");
  await one.hides(BEATRIZ, "beatriz");
  await assertEmpty(one, during, ["wardpost-note", "wardpost-retirements"]);
  await one.close();

  await ward.gateways("start");
  await two.signIn(signOn, "beatriz", BEATRIZ);
  assert.equal((await devices("beatriz")).length, 2);
  await one.launch();
  await one.tap("Dismiss");
  await assertEmpty(one, during);
  assert.equal((await devices("beatriz")).length, 1);
  await two.open(DOCTOR);
  await two.send("Out of the lift");
  await omar.shows(["Are you there?", "Out of the lift"]);
  await two.signOut();
});

test("sessions expire while their owners hold a role, also offline and while the app is closed", async () => {
  await Promise.all([Authenticator.attach(one), retired("beatriz")]); // A shift device must not offer to use it.
  await two.useCard("annika", ANNIKA, 20);
  // She went off duty when she handed over, and signing in ends that.
  await eventually(async () => assert.ok(!(await ward.ctl("user", "list")).users.find(({ user }) => user === "annika").off_duty));
  const closed = await two.contents();
  await two.close();
  await one.useCard("beatriz", BEATRIZ, 20);
  await one.sees(`${ROLE} until`);
  await one.sees(/This session ends at \d\d:\d\d/);
  const during = [await one.contents(), closed];
  await one.open(DOCTOR);
  await ward.gateways("kill");
  await one.send("Too late");

  await one.sees(/ended automatically .* 1 message was not sent/);
  await one.hides(BEATRIZ, "beatriz", ROLE, "Too late");
  await ward.gateways("start");
  await Promise.all([retired("annika"), retired("beatriz")]);
  await two.launch();
  await two.sees("ended automatically");
  await Promise.all([one, two].map((phone, index) => assertEmpty(phone, during[index], ["wardpost-note"])));

  // The role is still hers, so a STAT to it goes on at once.
  await ward.ctl("role", "escalate", "charge", "cyrus:10m");
  await omar.find(ROLE);
  await omar.send("Bed 8 Young: arrest call", "STAT");
  await eventually(async () => assert.match(await cyrus.wardpost("search", "Young"), /Bed 8/));
});

test("a STAT that is still open rings at the sign-in", async () => {
  two.rings = 0;
  await two.useCard("beatriz", BEATRIZ);
  await two.page.locator(".banner.stat").getByText("Bed 8").waitFor();
  await eventually(() => assert.ok(two.rings > 0));
});

test("the next nurse's card survives signing out a phone that has restarted with an unsent message", async () => {
  await two.open(DOCTOR);
  await ward.gateways("kill");
  await two.send("Left in the outbox");
  await two.close();
  await ward.gateways("start");
  await two.launch(await ward.link("annika", "--shift"));
  await two.sees("To use this link, tap Sign out first");
  await two.page.locator(".shift > .holder").getByText(BEATRIZ).waitFor();
  await two.tap("Sign out");
  await two.choose("Sign out now");
  await two.sees("Nothing is sent until Wardpost is unlocked");
  await two.choose("Erase 1 message and sign out");
  await two.sees("You are signing in as annika");
  await two.sees("1 message was not sent");
  await retired("beatriz");

  // She walks away without choosing a PIN.
  await two.page.clock.setSystemTime(Date.now() + 61_000);
  await two.sees("Nobody is signed in");
});

test("a shared phone refuses a personal link without using it up, until it is no longer shared", async () => {
  const link = await ward.link("annika");
  await one.page.goto(link);
  await one.choosePin(PIN);
  await one.page
    .locator(".problem")
    .getByText(/shared/)
    .waitFor();
  await one.tap("Stop sharing this device");
  await one.choose("Make it a personal device");
  await one.sees("Welcome to Wardpost");
  await one.page.goto(link);
  await one.choosePin(PIN);
  await one.tap("Use only my PIN");
  await one.pageRow(OPEN).waitFor();
  assert.equal(await one.button("Sign out").count(), 0);
});

test("a doctor who has forgotten his PIN signs in, and his history is back", async () => {
  await omar.page.reload();
  await omar.tap("Forgot your PIN?");
  await omar.audit();
  await omar.tap("Sign in");
  await signOn.logIn(omar.page, "omar");
  await omar.page.getByRole("link", { name: "Replace" }).click();
  await omar.tap("Replace it");
  await omar.tap("Erase and choose a new PIN");
  await omar.choosePin("135791");
  await omar.openPage(SENT);
  await omar.status(SENT, "Taken by you");
  await omar.open(ANNIKA);
  await omar.shows([CHAT, "Thanks for today", "Back again"]);
  await omar.send("New PIN, same messages");
  await one.sees("New PIN, same messages");
  assert.equal((await devices("omar")).length, 1);
});
