// On-call roles: writing to one, the text that follows the escalation, and taking and handing over.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Phone, TAKE } from "./phone.mjs";
import { countTaps, TASKS } from "./taps.mjs";
import { eventually, filesWith, Ward } from "./ward.mjs";

const ROLE = "Cardiology on call";
const ward = new Ward();
let ann, priya, omar, sam;

const role = (verb, ...words) => ward.ctl("role", verb, "cardio", ...words);
const header = (text) => ann.page.locator(".conversation .bar").getByText(text).waitFor();
const roleBar = (text) => priya.page.getByRole("region", { name: "Your shift" }).getByText(text).waitFor();
const received = (person, text) =>
  eventually(async () => (await person.history("ann")).find((message) => message.text === text) ?? assert.fail(text));

const omarsRow = () => priya.page.getByRole("dialog").locator(".row", { hasText: "Omar Haddad" });

async function handOver(button = "Hand over") {
  if (!(await omarsRow().innerText()).includes("Change")) await omarsRow().tap(); // Otherwise he is the likely one.
  await priya.tap(button);
  await priya.page.getByRole("dialog").waitFor({ state: "detached" });
}

/** A STAT does not wait for slow keys, and would leave without its held parts. So this waits for them. */
async function stat(text, reach) {
  await ann.tap("STAT");
  await ann.tap(`May reach ${reach}`);
  const listed = ann.page.getByRole("dialog", { name: "Who may get it" }).getByRole("list");
  await listed.filter({ hasNotText: "At most a notice" }).waitFor();
  await ann.tap("Close");
  await ann.send(text);
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["ann", "Ann Lee", "Nurse", "Intensive care"],
    ["omar", "Omar Haddad", "Registrar", "Cardiology"],
    ["sam", "Sam Berg", "Fellow", "Cardiology"],
    ["priya", "Priya Raman", "Consultant", "Cardiology"],
    ["dev", "Dev Patel", "Consultant", "Cardiology"],
  );
  await ward.ctl("user", "set", "dev", "--phone", "4712");
  await ward.ctl("policy", "set", "stat_deadline_s", "600");
  await role("add", "--name", ROLE, "--phone", "4711");
  await role("assign", "omar", "--until", "8h");
  await role("eligible", "omar", "priya");
  await role("escalate", "sam:1s", "priya:1s");
  const phones = ["ann", "priya"].map((user) => Phone.enrolled(ward, user, { pin: "" }));
  [ann, priya, omar, sam] = await Promise.all([...phones, ward.terminal("omar"), ward.terminal("sam")]);
  // A phone that is closed before it has uploaded its prekeys can get only a notice.
  await priya.find("Sam Berg");
  await priya.send("Good morning");
  await priya.status("Good morning", "Delivered");
});
after(() => ward.stop());

test("a STAT to a role reaches its second step with the text while the sender's app is closed", async () => {
  const text = "Bed 4: chest pain, ST elevation";
  await priya.close();
  await ann.tap("New message");
  await ann.page.getByRole("searchbox").fill("cardiology on call");
  await ann
    .row(ROLE)
    .getByText(/Omar Haddad until \d\d:\d\d/)
    .waitFor();
  await ann.audit();
  await ann.row(ROLE).tap();
  await header(/Omar Haddad until \d\d:\d\d/);
  assert.equal(await ann.page.getByRole("link", { name: `Call ${ROLE}` }).getAttribute("href"), "tel:4711");
  await stat(text, "Omar Haddad, Sam Berg, Priya Raman");
  await received(omar, text);
  await ann.close();

  await received(sam, text);
  await priya.launch();
  const banner = priya.page.locator(".unanswered", { hasText: text });
  await banner.getByText(`You cover for ${ROLE}`).waitFor();
  await priya.audit();
  await banner.getByRole("button", { name: "Take" }).tap();
  await priya.status(text, "Taken by you");

  await ann.launch();
  await ann.openPage(text);
  await ann.status(text, "Taken by Priya Raman");
  await ann.details(text);
  for (const name of ["Sam Berg", "Priya Raman"]) await ann.sees(`The cover ${name} was told.`);
  assert.doesNotMatch(await ann.page.getByRole("dialog").innerText(), /only a notice/);
  await ann.audit();
  await ann.tap("Close");
  assert.deepEqual(filesWith(ward.cluster, [text]).found, []);
});

// Only the full suite runs the tests below.

test("a STAT to a role can be called about and recalled, also from its covers", async () => {
  await priya.toList();
  await ann.tap("New page");
  await stat("Wrong patient", "Omar Haddad, Sam Berg, Priya Raman");
  await priya.sees("Wrong patient");
  for (const person of [omar, sam]) await received(person, "Wrong patient");
  const call = ann.page.locator(".page-actions").getByRole("link", { name: `Call ${ROLE}` });
  assert.equal(await call.getAttribute("href"), "tel:4711");
  await ann.menu("Recall");
  await ann.tap("Recall the STAT");
  await call.waitFor({ state: "detached" });
  await priya.button("Take").waitFor({ state: "detached" });
  await priya.tap("Finished pages");
  await priya.sees("This message was recalled");
  for (const person of [omar, sam]) await eventually(async () => assert.ok(!(await person.texts("ann")).includes("Wrong patient")));
});

test("a role is taken in two taps, with its open STAT, and a reply shows role and person", async () => {
  await priya.toList();
  await role("escalate", "sam:1h");
  await role("assign", "priya", "--from", "7h", "--until", "13h"); // It ends today or tomorrow, at any hour.
  await ann.tap("New page");
  await stat("Bed 9: new murmur", "Omar Haddad, Priya Raman, Sam Berg");
  await received(omar, "Bed 9: new murmur");
  await countTaps(priya, TASKS.take, async (finger) => {
    await finger.tap("Take a role");
    await priya.audit();
    await finger.tap(priya.page.getByRole("button", { name: `Take ${ROLE} until` }));
  });
  await roleBar(/Cardiology on call until \d\d:\d\d/);
  await priya.sees(`You were given the role ${ROLE}, until`);
  await priya.sees("Bed 9: new murmur");
  await priya.openPage("Bed 9");
  await priya.message("Bed 9").getByText(`For ${ROLE}`).waitFor();
  await priya.audit();
  await priya.quickReply("On my way", TAKE);
  await ann.status("Bed 9", "Taken by Priya Raman");
  await ann.explains("On my way", `It answers for ${ROLE}.`);
  assert.equal(await ann.message("On my way").locator(".sender").innerText(), "Priya Raman");
  await ann.tap("New page");
  await header("Priya Raman until");
  await priya.menu("Open the conversation");
  await priya.send("Coffee later?");
  await ann.toList();
  await ann.row("Priya Raman").getByText("Coffee later?").waitFor();
});

test("a role that is kept off duty is named, and can be handed over later", async () => {
  await priya.toList();
  await priya.tap("End my shift");
  await priya.tap("Nobody takes over");
  await priya.sees(`You keep ${ROLE} and 2 pages.`);
  await priya.audit();
  await priya.tap("Go off duty");
  await roleBar("You are off duty");
  await roleBar(`${ROLE} until`);
  await ann.find(ROLE);
  await ann.sees("Priya Raman holds it, but is off duty");
  await priya.tap("Change who takes over");
  await handOver();
  await priya.tap("Go on duty");
  await eventually(async () => assert.ok((await received(omar, "Bed 9: new murmur")).taken));
  await priya.audit();
});

test("a vacant role says where a message goes, and the sender learns that only a notice was acknowledged", async () => {
  const renal = (verb, ...words) => ward.ctl("role", verb, "renal", ...words);
  await renal("add", "--name", "Renal on call");
  await ann.find("Renal on call");
  await ann.sees("Nobody holds this role. A message reaches nobody.");
  await ann.send("Anybody there?");
  await ann.explains("Anybody there?", "nobody could take it instead");

  await renal("escalate", "sam:1h", "dev:1h");
  await ann.toList();
  await ann.tap("Search");
  await ann.page.getByRole("searchbox").fill("renal on call");
  await ann.searched();
  await ann.row("Renal on call").getByText("Nobody holds it. Messages go to Sam Berg, or else Dev Patel.").tap();
  await ann.send("Dialysis tomorrow?");
  await ann.status("Dialysis tomorrow?", "Waiting for Sam Berg");
  await ann.tap("New page");
  await ann.tap("STAT");
  await ann.tap("May reach Sam Berg, Dev Patel");
  await ann.page.locator(".members li", { hasText: "Dev Patel" }).getByText("without your text").waitFor();
  await ann.audit();
  await ann.tap("Close");
  await ann.send("Bed 2: K 7.2");
  const { id } = await received(sam, "Bed 2: K 7.2");
  const dev = await ward.terminal("dev"); // Too late for a key part.
  await ann.close(); // Nobody who has the text may be online to pass it on.
  await sam.wardpost("stop");
  await renal("assign", "dev", "--until", "1h");
  await eventually(() => dev.wardpost("ack", id));
  await dev.wardpost("stop");
  await ann.launch();
  await ann.openPage("Bed 2: K 7.2");
  await ann.explains("Bed 2", "Dev Patel saw only a notice");
  await ann.status("Bed 2", "No answer: call");
  const call = ann.page.locator(".page-actions").getByRole("link", { name: "Call Dev Patel" });
  assert.equal(await call.getAttribute("href"), "tel:4712");
  await ann.audit();
});

test("a shift that ended while the app was closed offers to pass on its open pages", async () => {
  await role("assign", "priya", "--until", "1h");
  await roleBar(`${ROLE} until`);
  await sam.wardpost("send", "%cardio", "Bed 5: VT", "--lane", "stat");
  await priya.tap("Take");
  await priya.message("Bed 5: VT").getByText("Taken by you").waitFor();
  await priya.close();
  await role("assign", "omar", "--until", "1h");
  await priya.launch();
  await priya.tap("End my shift");
  await omarsRow().getByText("Has your role now").waitFor();
  await priya.page.getByLabel("I stay on duty").tap();
  await priya.audit();
  await priya.tap("Hand over");
  await priya.page.getByRole("dialog").waitFor({ state: "detached" });
  await eventually(async () => assert.ok((await omar.history("sam")).find(({ text }) => text === "Bed 5: VT")?.taken));
});

test("a page that was forwarded to the role shows its follow-up, and is not left behind silently", async () => {
  await role("assign", "priya", "--until", "1h");
  await roleBar(`${ROLE} until`);
  await priya.toList();
  await sam.wardpost("send", "omar", "Bed 6: chest pain", "--lane", "urgent");
  const { id } = await eventually(
    async () => (await sam.history("omar")).find(({ text }) => text === "Bed 6: chest pain") ?? assert.fail(),
  );
  await eventually(() => omar.wardpost("forward", id, "%cardio"));
  await sam.wardpost("send", "--reply-to", id, "Moved to bed 9");
  await priya.openPage("Bed 6");
  await priya.tap("Take");
  await priya.status("Bed 6", "Taken by you");
  await sam.wardpost("send", "%cardio", "Bed 7: fluids");
  await priya.openPage("Bed 7");
  await eventually(async () => assert.equal((await sam.history("%cardio")).at(-1).state, "read"));
  await priya.toList();
  await priya.pageRow("Bed 6").filter({ hasNotText: "unread" }).getByText("Moved to bed 9").waitFor();
  await priya.tap("End my shift");
  await handOver();
  await priya.tap("Go on duty");
  // It would also follow the role, which must not void its forward.
  await priya.pageRow("Bed 7").getByText("Waiting for Omar Haddad (still yours)").waitFor();
  await priya.pageRow("Bed 6").getByText("Waiting for Omar Haddad (still yours)").waitFor();
});

test("a role can be handed to somebody who cannot be woken, and its senders are then warned", async () => {
  await role("assign", "priya", "--until", "1h");
  await roleBar(`${ROLE} until`);
  await omar.wardpost("stop");
  await priya.tap("End my shift");
  await priya.page.getByLabel("I stay on duty").tap();
  await handOver("Hand over anyway");
  await ann.find(ROLE);
  await ann.sees("Omar Haddad holds it, but has a phone that will not ring now.");
  await ann.send("Bed 3: K 6.4");
  await ann.status("Bed 3", "Not delivered: call");
  await ann.explains("Bed 3", "Omar Haddad's phone is offline");
  await ann.audit();
  await omar.wardpost("inbox");
});

test("without a connection the holder still sees the role, also after a restart, and a sender sees no old holder", async () => {
  await ann.find(ROLE);
  await header("until");
  await role("assign", "priya", "--until", "2h");
  await roleBar(`${ROLE} until`);
  await eventually(async () => assert.match(await priya.row("Wardpost").textContent(), /You were given/));
  await priya.installed();
  await priya.close();
  await ward.gateways("kill");
  await header("Holder not known");
  await priya.launch();
  await roleBar(`${ROLE} until`);
});
