// Records what a release's app stores on a personal and on a shared phone, for stored.test.mjs.
//
// Usage: node client/web/test/record.mjs RELEASE     after tools/build-released RELEASE RELEASE-web
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join, relative } from "node:path";

import { PIN, TAKE } from "./phone.mjs";
import { closeAndRead, save, startRecording } from "./recording.mjs";
import { eventually, ROOT, Ward } from "./ward.mjs";

const HOST = "ward";
const PHOTO = join(ROOT, "tests/fuzz/corpus/jpeg/baseline");

/** Starts the release with deadlines that no test reaches, so that open pages stay as they were recorded. */
async function start(ward, policies = {}) {
  const phone = await startRecording(ward);
  await ward.staff(["ann", "Ann Öberg", "Nurse", "Ward 4", ""], ["cy", "Cy Young", "", "", ""], ["di", "Di Eng", "", "", ""]);
  const deadlines = minor >= 4 ? { stat_deadline_s: 3600, urgent_deadline_s: 3600 } : { stat_deadline_s: 3600 };
  for (const [policy, value] of Object.entries({ ...deadlines, ...policies })) {
    await ward.ctl("policy", "set", policy, String(value));
  }
  return [phone, await ward.terminal("cy"), await ward.terminal("di")];
}

async function enrol(phone, link) {
  await phone.page.goto(link);
  await phone.choosePin(PIN);
  await phone.button("New message").waitFor();
}

/** Waits until a terminal has Ann's message, and returns its ID. */
const idOf = (terminal, text) => eventually(async () => (await terminal.history("ann")).find((message) => message.text === text).id);

/** Leaves an unsent message and a draft in the chat with Cy, and closes the phone while it has no network. */
async function endOffline(ward, ann) {
  await ann.open("Cy Young");
  await ward.gateways("kill");
  await ann.send("Written in the lift");
  await ann.status("Written in the lift", /Sending|Queued/);
  if (minor >= 3) {
    await ann.field.fill("Half a thought");
    await ann.toList();
    await ann.row("Cy Young").getByText("Draft").waitFor();
    // The device answers in order, so it has stored the draft when it has returned the chat's messages again.
    await ann.open("Cy Young");
  }
  const storage = await closeAndRead(ann);
  await ward.gateways("start");
  return storage;
}

/** Sends a message that waits in Ann's mailbox, and stops the terminals. */
async function leaveMail(cy, di) {
  await cy.wardpost("send", "ann", "Sent while you were away");
  await eventually(async () => {
    const { state } = (await cy.history("ann")).find(({ text }) => text === "Sent while you were away");
    assert.equal(state, "sent");
  });
  for (const terminal of [cy, di]) await terminal.wardpost("stop");
}

async function chatAboutPhoto(ann, cy) {
  await ann.find("Cy Young");
  await ann.attach(PHOTO);
  await ann.page.getByRole("img", { name: "Photo to send" }).waitFor();
  await ann.send("Left heel");
  await idOf(cy, "Left heel");
  await cy.wardpost("send", "ann", "Looks better, Zoë says");
  await ann.shows(["Left heel", "Looks better, Zoë says"]);
}

/** What every release's app can store: a chat with a photo, an open STAT and an unsent message. */
async function basic(ward) {
  const [ann, cy, di] = await start(ward);
  await enrol(ann, await ward.link("ann"));
  await chatAboutPhoto(ann, cy);
  await di.wardpost("send", "ann", "Bed 4: not breathing", "--lane", "stat", "--wait");

  const storage = await endOffline(ward, ann);
  await leaveMail(cy, di);
  return [storage];
}

async function personal(ward) {
  const [ann, cy, di] = await start(ward);
  await enrol(ann, await ward.link("ann"));

  await chatAboutPhoto(ann, cy);
  await ann.tap("Details");
  const safetyNumber = await ann.page.locator(".safety").textContent();
  await ann.tap("The numbers match");
  await ann.sees("Safety number: verified");
  await ann.tap("Close");

  await cy.wardpost("group", "create", "Night team", "ann", "di");
  const [group] = (await cy.wardpost("group", "show", "Night team")).match(/#group-\w+/);
  await cy.wardpost("send", group, "Handover at eight");
  await ann.open("Night team");
  await ann.send("I will be there");
  await ann.status("I will be there", /Delivered|Read/);
  await ann.toList();
  await ann.row("Night team").dispatchEvent("touchstart"); // A long press opens the menu.
  await ann.choose("Mute");
  await ann.choose("Always");
  await ann.row("Night team").getByRole("img", { name: "Muted" }).waitFor();
  await ann.row("Cy Young").dispatchEvent("touchstart");
  await ann.choose("Pin");
  await ann.row("Cy Young").getByRole("img", { name: "Pinned" }).waitFor();

  await di.wardpost("send", "ann", "Bed 1: fever", "--lane", "urgent");
  await ann.openPage("Bed 1");
  await ann.send("Paracetamol given", undefined, TAKE);
  await ann.finish();
  await idOf(di, "Paracetamol given");
  await di.wardpost("inbox"); // Thanks ends a page only if its answer has been read.
  await di.wardpost("thank", await idOf(di, "Bed 1: fever"));
  await ann.lists([]);

  await di.wardpost("send", "ann", "Bed 2: potassium is due", "--lane", "urgent");
  await ann.openPage("Bed 2");
  await ann.send("Drawing it up", undefined, TAKE);
  await ann.status("Bed 2", "Taken by you");
  await ann.field.fill("Typed on the page");

  await ann.find("Di Eng");
  await ann.send("Bed 3: chest pain", "STAT");
  await ann.status("Bed 3", "Waiting for Di Eng");
  await idOf(di, "Bed 3: chest pain");
  await di.wardpost("send", "ann", "Bed 4: not breathing", "--lane", "stat", "--wait");
  await ann.lists(["Bed 2: potassium is due", "Bed 3: chest pain", "Bed 4: not breathing"]);

  const storage = await endOffline(ward, ann);
  await leaveMail(cy, di);
  return [storage, { group, safetyNumber }];
}

async function shared(ward) {
  const [ann, cy, di] = await start(ward, { history_hours: 72, shift_hours: 13 });
  await ann.page.goto(`${ward.url}?shared`);
  await ann.sees("Nobody is signed in");
  await enrol(ann, await ward.link("ann", "--shift"));

  await cy.wardpost("send", "ann", "Is the chart with you?");
  await ann.open("Cy Young");
  await ann.send("At the desk");
  await idOf(cy, "At the desk");
  await di.wardpost("send", "ann", "Bed 4: not breathing", "--lane", "stat", "--wait");
  await ann.lists(["Bed 4: not breathing"]);

  const storage = await endOffline(ward, ann);
  await leaveMail(cy, di);
  return [storage];
}

/**
 * Runs this script again with another host name and boot ID, and returns its exit status. RocksDB writes the host's name into its
 * files. A terminal measures time by the uptime while the boot ID is unchanged, so with the real one, a recording would age here.
 */
function runOnAnonymousMachine(release) {
  using folder = mkdtempDisposableSync(join(tmpdir(), "wp-record-"));
  const bootId = join(folder.path, "boot_id");
  writeFileSync(bootId, `${randomUUID()}\n`);
  const script = `hostname ${HOST} && mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"`;
  const command = ["sh", "-c", script, bootId, process.execPath, import.meta.filename, release];
  const env = { ...process.env, WP_RECORD: "1" };
  return spawnSync("unshare", ["--map-root-user", "--uts", "--mount", ...command], { stdio: "inherit", env }).status ?? 1;
}

const [release] = process.argv.slice(2);
const minor = Number(release?.split(".")[1]);
const bin = join(ROOT, `build/released-${release}/bin`);
const web = join(ROOT, `build/released-${release}-web`);
if (!release || !existsSync(bin) || !existsSync(web)) {
  console.error("Usage: node client/web/test/record.mjs RELEASE, after tools/build-released RELEASE RELEASE-web");
  process.exit(64);
}
if (!process.env.WP_RECORD || hostname() !== HOST) process.exit(runOnAnonymousMachine(release));

for (const [kind, fill] of Object.entries({ ...(minor >= 6 ? { personal } : { basic }), ...(minor >= 5 && { shared }) })) {
  const ward = Object.assign(new Ward(), { bin, web });
  try {
    const [storage, noted] = await fill(ward);
    console.log(relative(ROOT, await save(ward, `${release}-${kind}`, storage, noted)));
  } finally {
    await ward.stop();
  }
}
