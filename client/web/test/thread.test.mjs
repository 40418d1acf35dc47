// One page from its sender to its end, over a slow network: a cover takes it, the shift changes, and a successor finishes it.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { CRAMPED, Phone, PHONE } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const ROUND_TRIP_MS = 700;
const ROLE = "Cardiology on call";
const [PAGE, QUESTION, ANSWER, NOTE] = ["Bed 7 has a pulse of 32", "What is her potassium?", "It is 6.9", "Please repeat the gas"];
const ward = new Ward();
let nurse, holder, cover, successor, wire;

/** Relays a port of the gateway, and holds everything back for `delayMs` each way. */
async function relay(port) {
  const state = { delayMs: 0, connections: 0 };
  const server = createServer((near) => {
    const far = connect(port, "127.0.0.1");
    state.connections++;
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on("data", (bytes) => setTimeout(() => to.write(bytes), state.delayMs));
      from.on("close", () => setTimeout(() => to.end(), state.delayMs));
      from.on("error", () => undefined);
    }
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return Object.assign(state, { port: server.address().port });
}

const bubble = (phone, text) => phone.page.locator(".message", { has: phone.page.locator(".text", { hasText: text }) });
const says = (phone, text, words) => bubble(phone, text).getByText(words).filter({ visible: true }).first().waitFor();
const writesTo = (phone, names) =>
  eventually(async () => assert.deepEqual((await phone.page.locator(".audience bdi").innerText()).split(", ").sort(), names));
const all = (phones, check) => Promise.all(phones.map(check));
const isEmpty = async (phone) => assert.equal(await phone.page.locator(".row", { hasNotText: "Wardpost" }).count(), 0);

async function swipe(phone, text) {
  const { x, y } = await bubble(phone, text).locator(".text").boundingBox();
  const devtools = await phone.context.newCDPSession(phone.page);
  const touch = (type, ...offsets) =>
    devtools.send("Input.dispatchTouchEvent", { type, touchPoints: offsets.map((offset) => ({ x: x + offset, y: y + 8 })) });
  await touch("touchStart", 10);
  for (const offset of [40, 70, 100]) await touch("touchMove", offset);
  await touch("touchEnd");
}

/** With little room, the recipients, some messages and the button that sends are all on screen. */
async function fits(phone, button, picture) {
  if (process.env.WP_WEB_PICTURES) await new Camera(phone).cramped(`thread-${picture}`);
  for (const layout of Object.values(CRAMPED)) {
    const view = await phone.layout(layout);
    await eventually(async () => {
      const parts = [phone.page.locator(".timeline"), phone.page.locator(".audience bdi"), phone.button(button)];
      const [messages, names, send] = await Promise.all(parts.map((part) => part.boundingBox()));
      const notes = await phone.page.locator(".composer .notes").boundingBox();
      assert.ok(messages.height >= 64 && send.height >= 44 && send.y + send.height <= view.y + view.height);
      // The box of a word is a little higher than its line.
      assert.ok(names.y >= notes.y - 3 && names.y + names.height <= notes.y + notes.height + 3, JSON.stringify({ names, notes }));
    });
  }
  await phone.layout(PHONE);
  await phone.audit();
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["noor", "Noor Vance", "Nurse", "Ward 4"],
    ["mira", "Mira Holt", "Registrar", "Cardiology"],
    ["otto", "Otto Brandt", "Consultant", "Cardiology"],
    ["sam", "Sam Berg", "Registrar", "Cardiology"],
  );
  await ward.ctl("role", "add", "cardio", "--name", ROLE);
  await ward.ctl("role", "assign", "cardio", "mira", "--until", "8h");
  await ward.ctl("role", "escalate", "cardio", "otto:3s");
  wire = await relay(Number(ward.info.gateways[0].ws.split(":")[1]));
  await ward.reconfigure((text) => text.replace(/^( +gateways:).*/m, `$1 ws://127.0.0.1:${wire.port}/mqtt`));
  [nurse, holder, cover, successor] = await all(["noor", "mira", "otto", "sam"], (user) => Phone.enrolled(ward, user, { pin: "" }));
  assert.ok(wire.connections >= 4, "every phone is connected through the relay");
  wire.delayMs = ROUND_TRIP_MS / 2;
});
after(() => ward.stop());

// Only CI runs the tests below.

test("a page keeps one thread through a cover, a change of shift and a forward", async () => {
  // The holder is silent.
  await nurse.find(ROLE);
  await nurse.sees(`To ${ROLE} (Mira Holt)`);
  await nurse.send(PAGE, "STAT");
  await all([holder, cover], (phone) => phone.sees(PAGE));
  await all([holder, cover], (phone) => phone.open("Noor Vance"));
  await all([holder, cover], (phone) => phone.shows([PAGE]));
  await says(holder, PAGE, `For ${ROLE}`);
  await says(nurse, PAGE, "Not acknowledged. Cover told: Otto Brandt.");
  await isEmpty(successor);

  // The cover takes the page and asks a question.
  await cover.sees("This answers the STAT from Noor Vance");
  await cover.field.fill(QUESTION);
  assert.equal(await cover.button("Send").count(), 0);
  await fits(cover, "Send and take it", "choice");
  await cover.tap("Send and take it");
  await all([nurse, holder, cover], (phone) => says(phone, PAGE, /cknowledged by Otto Brandt \(cover\)/));
  await all([nurse, cover], (phone) => phone.shows([PAGE, QUESTION]));
  assert.equal(await bubble(nurse, QUESTION).locator(".sender").innerText(), "Otto Brandt");
  await bubble(cover, PAGE).getByRole("button", { name: "Done" }).waitFor();
  await isEmpty(successor);

  // The nurse answers.
  await swipe(nurse, QUESTION);
  await nurse.page.locator(".composer .quotation", { hasText: QUESTION }).waitFor();
  await writesTo(nurse, ["Mira Holt", "Otto Brandt"]);
  await nurse.send(ANSWER);
  await all([nurse, holder, cover], (phone) => phone.shows([PAGE, QUESTION, ANSWER]));
  await all([nurse, holder, cover], (phone) => bubble(phone, ANSWER).locator(".quotation", { hasText: QUESTION }).waitFor());
  await says(holder, QUESTION, "Passed on by Noor Vance");
  await bubble(cover, ANSWER).locator(".quotation").tap();
  await cover.page.locator(".found .text", { hasText: QUESTION }).waitFor();
  await isEmpty(successor);

  // The shift changes. The nurse still writes to those who know the page, unless she starts a new one.
  await ward.ctl("role", "assign", "cardio", "sam", "--until", "8h");
  await successor.sees(`${ROLE} is yours`);
  await all([nurse, cover], (phone) => phone.open(phone === nurse ? ROLE : "Noor Vance"));
  await all([nurse, cover], (phone) => phone.sees(`Sam Berg holds ${ROLE} now, and does not get this.`));
  await nurse.tap("Add them");
  await writesTo(nurse, ["Mira Holt", "Otto Brandt", "Sam Berg"]);
  await nurse.tap("Add them");
  await nurse.tap("New page");
  await nurse.sees(`New page, to ${ROLE} (Sam Berg)`);
  await nurse.tap("New page");
  await writesTo(nurse, ["Mira Holt", "Otto Brandt"]);
  await fits(nurse, "Send", "holder");
  await holder.shows([PAGE, QUESTION, ANSWER]);
  await isEmpty(successor);

  // The cover passes the page on.
  await bubble(cover, PAGE).getByRole("button", { name: "More actions" }).tap();
  await cover.audit();
  await cover.tap("Forward");
  const dialog = cover.page.getByRole("dialog", { name: "Forward" });
  await dialog.getByRole("searchbox").fill(ROLE);
  await dialog.locator('[aria-busy="false"] .row', { hasText: ROLE }).tap();
  await cover.sees("Sam Berg gets this message and 2 later messages about it");
  await cover.sees("Noor Vance, Mira Holt will be told");
  await dialog.getByLabel("Note").fill(NOTE);
  if (process.env.WP_WEB_PICTURES) await new Camera(cover).cramped("thread-forward");
  await cover.audit();
  await cover.tap("Forward to Sam Berg");

  // The successor reads it all.
  await successor.open("Noor Vance");
  await all([nurse, holder, cover, successor], (phone) => phone.shows([PAGE, QUESTION, ANSWER, NOTE]));
  await says(successor, PAGE, /Passed on by Otto Brandt\. Written .* to Cardiology on call\./);
  assert.deepEqual(await successor.page.locator(".message .note").allInnerTexts(), [], "nothing is unverified or late");
  await says(cover, PAGE, "This device passed it on to Sam Berg");
  await all([nurse, holder], (phone) => says(phone, NOTE, "The page went with it to Sam Berg"));
  await writesTo(nurse, ["Mira Holt", "Otto Brandt", "Sam Berg"]);
  await writesTo(successor, ["Mira Holt", "Noor Vance", "Otto Brandt"]);
  await fits(successor, "Send", "successor");

  // The successor marks it done.
  await successor.tap("Done");
  await all([nurse, holder, cover, successor], (phone) => says(phone, PAGE, "Marked done by Sam Berg"));
  await all([cover, successor], (phone) => phone.button("Done").waitFor({ state: "detached" }));
  await nurse.find(ROLE);
  await nurse.sees(`New page, to ${ROLE} (Sam Berg)`);
  for (const phone of [nurse, holder, cover, successor]) assert.deepEqual(phone.faults, []);
});
