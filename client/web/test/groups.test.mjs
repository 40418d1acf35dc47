// Groups that staff make: starting one, its members, and its changes in the conversation.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Phone } from "./phone.mjs";
import { countTaps, TASKS } from "./taps.mjs";
import { eventually, filesWith, Ward } from "./ward.mjs";

const NAME = "Bed 4, Zoë Müller";
const ward = new Ward();
let ann, bob, cem, chat;

const lines = (expected) =>
  eventually(async () => {
    const found = await ann.page.locator(".change, .message .text").allTextContents();
    assert.deepEqual(found.map((text) => text.replace(/ \d\d:\d\d$/, "")).slice(-expected.length), expected);
  });
const candidate = (name) => ann.page.locator(".candidates .row", { hasText: name });
const received = (person, text) => eventually(async () => assert.ok((await person.texts(chat)).includes(text)));

before(async () => {
  await ward.start();
  await ward.staff(
    ["ann", "Ann Lee", "Charge nurse", "Intensive care"],
    ["bob", "Bob Okafor", "Registrar", "Cardiology"],
    ["cem", "Cem Yilmaz", "Pharmacist", "Pharmacy"],
    ["dev", "Dev Patel", "Physiotherapist", "Therapies"],
  );
  const terminals = ["bob", "cem", "dev"].map((user) => ward.terminal(user));
  [ann, bob, cem] = await Promise.all([Phone.enrolled(ward, "ann", { pin: "" }), ...terminals]);
  for (const person of [bob, cem]) await person.wardpost("send", "ann", "Good morning", "--wait");
  // Names are looked up separately, and the list of recent contacts is read only once.
  for (const name of ["Bob Okafor", "Cem Yilmaz"]) await ann.row(name).waitFor();
});
after(() => ward.stop());

test("a group of three is started and written to in six taps", async () => {
  await countTaps(ann, TASKS.group, async (finger) => {
    await finger.tap("New message");
    await finger.tap("New group");
    await ann.page.getByLabel("Group name").waitFor(); // Until then the search has the focus.
    await finger.write(NAME);
    await finger.tap(candidate("Bob Okafor"));
    await finger.tap(candidate("Cem Yilmaz"));
    await ann.audit();
    await finger.tap("Start group (2)");
    await ann.field.waitFor();
    await finger.write("Review at three?");
    await finger.tap("Send");
  });
  await ann.status("Review at three?", /^Delivered$/);
  await lines(["You started the group with Bob Okafor and Cem Yilmaz.", "Review at three?"]);
  await ann.sees("Group of 3");
  assert.doesNotMatch(await ann.page.locator("body").innerText(), /group-/);
  chat = (await eventually(() => bob.wardpost("group", "show", NAME))).match(/#group-\w+/)[0];
  await received(bob, "Review at three?");
  await eventually(() => cem.wardpost("group", "show", NAME)); // A device that never saw the group shows no removal.
  await ann.audit();
});

// Only the full suite runs the tests below.

test("an urgent message to a group can be an announcement, which is no page", async () => {
  await ann.tap("Urgent or photo");
  await ann.tap("Urgent");
  await ann.sees("You ask: one of them takes it.");
  await ann.tap("Announce");
  await ann.field.fill("The lifts are out of order");
  await ann.audit();
  await ann.tap("Send");
  await ann.page.locator(".message", { hasText: "The lifts are out of order" }).getByText("Urgent announcement").waitFor();
  await received(bob, "The lifts are out of order");
});

test("an owner adds and removes people", async () => {
  await ward.ctl("user", "set", "dev", "--phone", "4712");
  await ann.tap("Details");
  await ann.tap("Add people");
  await ann.tap("Add");
  await ann.sees("Name at least one person.");
  await ann.page.getByRole("searchbox").fill("physio");
  await candidate("Dev Patel").tap();
  await ann.tap("Add (1)");
  await ann.sees("4 members");
  assert.equal(await ann.page.getByRole("link", { name: "Call Dev Patel" }).getAttribute("href"), "tel:4712");
  await ann.audit();
  await ann.tap("Remove Cem Yilmaz");
  await ann.tap("Remove");
  await ann.sees("3 members");
  await ann.tap("Close");
  await lines(["You added Dev Patel.", "You removed Cem Yilmaz."]);
  await received(cem, "You are no longer in this group.");
});

test("the search finds a group by its name, and a leaver cannot write", async () => {
  await ann.toList();
  await ann.tap("Search");
  await ann.page.getByRole("searchbox").fill("zoe bed");
  await ann.searched();
  await ann.page.getByRole("list", { name: "Groups" }).getByText(NAME).tap();
  await ann.tap("Details");
  await ann.tap("Leave group");
  await ann.tap("Leave");
  await ann.sees("A member can add you");
  await ann.tap("Close");
  await lines(["You left."]);
  await ann.sees("you cannot write to it");
  assert.equal(await ann.field.count(), 0);
  await received(bob, "You are now an owner.");
});

test("somebody who was added while away sees the change before the messages that followed it", async () => {
  await ann.toList();
  await ann.close();
  await bob.wardpost("send", chat, "While Ann was out", "--wait");
  await bob.wardpost("group", "add", NAME, "ann");
  await bob.wardpost("send", chat, "Welcome back");
  await ann.launch();
  await ann.open(NAME);
  await lines(["You left.", "Bob Okafor added you.", "Welcome back"]);
  await ann.page.waitForFunction(() => document.title === "(2) Wardpost"); // Only the two greetings stay unread.
  await ann.field.waitFor();
  assert.deepEqual(filesWith(ward.folder, ["Bed 4, Zo"]).found, []);
});

test("the last member is told why a message goes nowhere", async () => {
  await bob.wardpost("group", "remove", NAME, "dev");
  await bob.wardpost("group", "leave", NAME);
  await ann.sees("Group of 1");
  await ann.field.fill("Anybody?");
  await ann.tap("Send");
  await ann.explains("Anybody?", "the group has no other members.");
});

test("people of one name are told apart", async () => {
  await ward.staff(["bob2", "Bob Okafor", "Porter", "Facilities"]);
  await ward.terminal("bob2");
  await ann.tap("Details");
  await ann.tap("Add people");
  await ann.page.getByRole("searchbox").fill("okafor");
  for (const job of ["Porter", "Registrar"]) await candidate(job).tap();
  await ann.button("Leave out Bob Okafor (bob2)").waitFor();
  await ann.tap("Add (2)");
  await ann.sees("3 members");
  await ann.tap("Close");
  await ann.message("Welcome back").getByText("Registrar, Cardiology").waitFor();
  await ann.send("Which of you?");
  await ann.details("Which of you?");
  await ann.page.locator(".members").getByText("Bob Okafor (bob2)").waitFor();
  await ann.tap("Close");
  await ann.audit();
  await ann.tap("Details");
  await ann.tap("Remove Bob Okafor (bob2)");
  await ann.sees("Remove Bob Okafor (bob2)?");
  await ann.tap("Remove");
  await lines(["You removed Bob Okafor (bob2)."]);
});
