// The current app and servers open what the app of each release stored in a browser. record.mjs made the recordings.

import assert from "node:assert/strict";
import { after, test } from "node:test";

import { Pair } from "./pair.mjs";
import { replay } from "./recording.mjs";
import { eventually, STRICT, Ward } from "./ward.mjs";

const RELEASES = { basic: ["0.2.0", "0.3.0", "0.4.0", "0.5.0"], personal: ["0.6.0"], shared: ["0.5.0", "0.6.0"] };
const PHOTO_CHAT = ["Left heel", "Looks better, Zoë says"];
const UNSENT = "Written in the lift";
const WAITING = "Sent while you were away";

const network = new Pair(); // Only its namespaces are used.
const needs = { skip: !STRICT && (await network.refused) };
let machines = 0;
after(() => network.stop());

/** Replays a recording on a machine of its own. */
async function restore(t, name) {
  if (await network.refused) throw new Error(`no network namespaces: ${await network.refused}`);
  const ward = new Ward();
  t.after(() => ward.stop());
  ward.inside = (await network.lab("machine", name, `10.78.0.${++machines}`))[name];
  // A late IPv6 address would make Chromium abort its requests.
  await network.lab("inside", name, "ip", "-6", "address", "flush", "dev", "eth0");
  const { phone: ann, noted } = await replay(ward, name);
  return { ward, ann, ...noted };
}

async function openApp(phone) {
  await phone.page.goto(phone.ward.url);
  await phone.sees("Enter your PIN");
  await phone.unlock();
  await phone.sees("Cy Young");
}

/** Exchanges messages in the recorded session with Cy. Returns the terminals of Cy and Di. */
async function resumeChatWithCy(ward, ann, history, draft = "Half a thought") {
  await ward.ctl("cluster", "upgrade");
  await ann.open("Cy Young");
  assert.equal(await ann.field.inputValue(), draft);
  // Cy's terminal is still stopped and cannot send this again, so only the recorded keys can decrypt it.
  await ann.message(WAITING).waitFor();

  const [cy, di] = ["cy", "di"].map((user) => ward.enrolledTerminal(user));
  await eventually(async () => assert.ok((await cy.texts("ann")).includes(UNSENT)));
  await ann.send("Back on the ward");
  await ann.status("Back on the ward", /Delivered|Read/);
  await cy.wardpost("send", "ann", "Welcome back");
  const expected = [...history, UNSENT, WAITING, "Back on the ward", "Welcome back"];
  await ann.shows(expected);
  assert.deepEqual((await cy.texts("ann")).sort(), expected.toSorted());
  return [cy, di];
}

/** A message of the conversation with Ann, as a terminal has it. */
const messageOn = async (terminal, text) => (await terminal.history("ann")).find((message) => message.text.startsWith(text));

async function takeStat(ann, di) {
  await ann.openPage("Bed 4");
  await ann.tap("Take");
  await eventually(async () => assert.equal((await messageOn(di, "Bed 4")).acknowledged?.person, "ann"));
}

async function checkPhoto(ann) {
  await ann.page.locator(".photo").click();
  const photo = ann.page.getByRole("dialog").getByRole("img");
  await eventually(async () => assert.deepEqual(await photo.evaluate(({ width, height }) => [width, height]), [24, 16]));
  await ann.tap("Close");
}

async function checkBasicPhone(t, release) {
  const { ward, ann } = await restore(t, `${release}-basic`);
  await openApp(ann);
  await ann.lists(["Bed 4: not breathing"]);
  const [, di] = await resumeChatWithCy(ward, ann, PHOTO_CHAT, release === "0.2.0" ? "" : undefined); // It kept no drafts.
  await checkPhoto(ann);
  await takeStat(ann, di);
  assert.deepEqual(ann.faults, []);
}

async function checkPersonalPhone(t, release) {
  const { ward, ann, group, safetyNumber } = await restore(t, `${release}-personal`);
  // While the router is down, all that the phone shows comes from its store.
  await ward.ctl("playground", "kill", "--node", "router-1");
  await openApp(ann);
  await ann.lists(["Bed 2: potassium is due", "Bed 3: chest pain", "Bed 4: not breathing"]);
  await ann.row("Cy Young").getByRole("img", { name: "Pinned" }).waitFor();
  await ann.row("Night team").getByRole("img", { name: "Muted" }).waitFor();

  await ann.open("Cy Young");
  await ann.shows([...PHOTO_CHAT, UNSENT]);
  await ann.status(UNSENT, "Sending");
  await checkPhoto(ann);
  await ann.open("Night team");
  await ann.shows(["Handover at eight", "I will be there"]);
  await ann.sees("Group of 3");

  await ann.openPage("Bed 1", { finished: true });
  await ann.shows(["Bed 1: fever", "Paracetamol given", "Thanks"]);
  await ann.status("Bed 1", "Done");
  await ann.openPage("Bed 2");
  await ann.shows(["Bed 2: potassium is due", "Drawing it up"]);
  await ann.status("Bed 2", "Taken by you");
  assert.equal(await ann.field.inputValue(), "Typed on the page");
  await ann.openPage("Bed 3");
  await ann.status("Bed 3", "Waiting for Di Eng");

  await ward.ctl("playground", "start", "--node", "router-1");
  await ann.page.evaluate(() => dispatchEvent(new Event("online"))); // It ends the wait between attempts to connect.
  const [cy, di] = await resumeChatWithCy(ward, ann, PHOTO_CHAT);
  await ann.tap("Details");
  await ann.sees("Safety number: verified");
  assert.equal(await ann.page.locator(".safety").textContent(), safetyNumber);
  await ann.tap("Close");
  await ann.open("Night team");
  await ann.send("Running late");
  for (const member of [cy, di]) await eventually(async () => assert.ok((await member.texts(group)).includes("Running late")));
  await di.wardpost("send", group, "So am I");
  await ann.shows(["Handover at eight", "I will be there", "Running late", "So am I"]);

  await takeStat(ann, di);
  await ann.leave("Done");
  await ann.openPage("Bed 2");
  await ann.field.clear();
  await ann.leave("Done");
  const { id } = await messageOn(di, "Bed 3");
  await di.wardpost("ack", id);
  await ann.openPage("Bed 3");
  await ann.status("Bed 3", "Taken by Di Eng");
  await di.wardpost("done", id, "ECG is normal");
  await ann.shows(["Bed 3: chest pain", "ECG is normal"]);
  await ann.openPage("Bed 3"); // A text that arrives on an untouched screen stays unread, and would keep the page open.
  await ann.leave("Thanks");
  await di.wardpost("inbox"); // An answer stays on its writer's list until it has been read.
  await ann.lists([]);
  for (const page of ["Bed 2", "Bed 3", "Bed 4"]) {
    await eventually(async () => assert.equal((await messageOn(di, page)).status.code, "done"));
  }
  assert.deepEqual(ann.faults, []);
}

async function checkSharedPhone(t, release) {
  const { ward, ann } = await restore(t, `${release}-shared`);
  await openApp(ann); // A shared phone cannot be unlocked without the cluster.
  await ann.page.locator(".shift > .holder").getByText("Ann Öberg").waitFor();
  await ann.lists(["Bed 4: not breathing"]);

  const [, di] = await resumeChatWithCy(ward, ann, ["Is the chart with you?", "At the desk"]);
  await takeStat(ann, di);
  await ann.toList();
  await ann.tap("Sign out");
  await ann.choose("Only sign out");
  await ann.sees("Nobody is signed in"); // Only a browser that is still marked as shared says this.
  await eventually(async () => assert.deepEqual((await ward.ctl("device", "list", "ann")).devices, []));
  assert.deepEqual(ann.faults, []);
}

test("a personal phone of each release opens whole, finishes its pages and keeps its encrypted sessions", needs, async (t) => {
  for (const release of RELEASES.basic) await t.test(release, (t) => checkBasicPhone(t, release));
  for (const release of RELEASES.personal) await t.test(release, (t) => checkPersonalPhone(t, release));
});

test("a shared phone of each release opens whole in the middle of a shift, and signs out", needs, async (t) => {
  for (const release of RELEASES.shared) await t.test(release, (t) => checkSharedPhone(t, release));
});
