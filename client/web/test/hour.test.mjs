// An hour on call, over a slow network: two nurses page a role about three patients, and its holder, her cover and her successor
// answer. Their steps are interleaved, and each text must appear only under the page on whose screen it was typed.
// With WP_WEB_PICTURES=1, it saves ten of their screens as build/screenshots/hour-NN.png.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { CRAMPED, DESKTOP, Phone, PHONE, TAKE } from "./phone.mjs";
import { countTaps, TASKS } from "./taps.mjs";
import { eventually, Ward } from "./ward.mjs";

const ROUND_TRIP_MS = 700;
const ROLE = "Cardiology on call";
const [GALE, HURD, EYRE] = ["Bed 14 Mr Gale: pulse 150", "Bed 15 Mrs Hurd: pulse 38", "Bed 2 Mr Eyre: short of breath"];
const NEXT = "Bed 14 Mr Gale: chart needs signing";
const ward = new Ward();
/** Each page's text, followed by all that has been typed on its screen. */
const threads = Object.fromEntries([GALE, HURD, EYRE, NEXT].map((page) => [page, [page]]));
let noor, lena, holder, cover, successor, wire;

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
const all = (phones, check) => Promise.all(phones.map(check));
const picture = (phone, number, ...look) => process.env.WP_WEB_PICTURES && new Camera(phone).single(`hour-${number}`, ...look);
const banners = (phone) => phone.page.locator("aside .banner:is(.stat, .overdue)");

/** Types on the screen that is open, which is to be that of `page`. */
async function reply(phone, page, text, button) {
  await phone.shows(threads[page]);
  await phone.send(text, undefined, button);
  threads[page].push(text);
}

async function reads(phone, page, options) {
  await phone.openPage(page, options);
  await phone.shows(threads[page]);
}

async function swipe(phone, text) {
  const { x, y } = await bubble(phone, text).locator(".text").boundingBox();
  const devtools = await phone.context.newCDPSession(phone.page);
  const touch = (type, ...offsets) =>
    devtools.send("Input.dispatchTouchEvent", { type, touchPoints: offsets.map((offset) => ({ x: x + offset, y: y + 8 })) });
  await touch("touchStart", 10);
  for (const offset of [40, 70, 100]) await touch("touchMove", offset);
  await touch("touchEnd");
}

/** With little room, the whole text of the page, the recipients and the button that sends are on screen. */
async function fits(phone, button) {
  for (const layout of [...Object.values(CRAMPED), { ...CRAMPED.large, keyboard: 280 }]) {
    const view = await phone.layout(layout);
    await eventually(async () => {
      const parts = [".page-head .text", ".page-head .scroll", ".audience", ".composer .notes"].map((part) => phone.page.locator(part));
      const [text, frame, names, notes, send] = await all([...parts, phone.button(button)], (part) => part.boundingBox());
      for (const [inner, outer] of [
        [text, frame],
        [frame, view],
        [names, notes],
        [send, view],
      ])
        assert.ok(inner.y >= outer.y - 3 && inner.y + inner.height <= outer.y + outer.height + 3, JSON.stringify({ layout, inner, outer }));
    });
    if (layout === CRAMPED.large) await phone.audit();
  }
  await phone.layout(PHONE);
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["noor", "Noor Vance", "Nurse", "Ward 4"],
    ["lena", "Lena Roth", "Nurse", "Ward 6"],
    ["mira", "Mira Holt", "Registrar", "Cardiology"],
    ["otto", "Otto Brandt", "Consultant", "Cardiology"],
    ["sam", "Sam Berg", "Registrar", "Cardiology"],
  );
  await ward.ctl("role", "add", "cardio", "--name", ROLE, "--phone", "4711");
  await ward.ctl("role", "assign", "cardio", "mira", "--until", "8h");
  await ward.ctl("role", "escalate", "cardio", "otto:1h");
  await ward.ctl("role", "eligible", "cardio", "mira", "sam");
  wire = await relay(Number(ward.info.gateways[0].ws.split(":")[1]));
  await ward.reconfigure((text) => text.replace(/^( +gateways:).*/m, `$1 ws://127.0.0.1:${wire.port}/mqtt`));
  [noor, lena, holder, cover, successor] = await all(["noor", "lena", "mira", "otto", "sam"], (user) =>
    Phone.enrolled(ward, user, { pin: "" }),
  );
  assert.ok(wire.connections >= 5, "every phone is connected through the relay");
  wire.delayMs = ROUND_TRIP_MS / 2;
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("of two STATs from one nurse, a reply belongs to the one that was taken", async () => {
  await countTaps(noor, TASKS.stat, async (finger) => {
    await finger.tap("New message");
    await noor.searched();
    await finger.tap(noor.row(ROLE));
    await finger.tap("STAT");
    await finger.write(HURD);
    await noor.sees("May reach");
    await finger.tap("Send");
  });
  await noor.status(HURD, "Waiting for Mira Holt");
  await noor.tap("New page");
  await noor.send(GALE, "STAT");
  await banners(holder).getByText("1 of 2").waitFor();
  await banners(holder).getByText(HURD).waitFor();
  await holder.audit();
  await picture(holder, "01");
  await countTaps(holder, TASKS.takePage, (finger) => finger.tap("Take"));
  await holder.status(HURD, "Taken by you");
  await holder.field.fill("Give atropine");
  await holder.sees("Another STAT from Noor Vance");
  assert.doesNotMatch(await holder.page.locator("body").innerText(), /Gale/, "only one patient is in view");
  await picture(holder, "02", CRAMPED.keyboard);
  await fits(holder, "Send");

  // She leaves her draft, and answers about the other patient first.
  await holder.toList();
  await countTaps(holder, TASKS.replyAndTake, async (finger) => {
    await finger.tap(holder.pageRow(GALE));
    await finger.tap(holder.field);
    await finger.write("Give metoprolol");
    await fits(holder, TAKE);
    await finger.tap(TAKE);
  });
  threads[GALE].push("Give metoprolol");
  await holder.status(GALE, "Taken by you");
  await holder.toList();
  await holder.page.reload();
  await reads(holder, HURD);
  await reply(holder, HURD, await holder.field.inputValue());
  await noor.openPage(HURD);
  await noor.shows([HURD, "Give atropine"]);
  assert.equal(await noor.page.locator(".quotation").count(), 0);
  await reads(noor, GALE);
});

test("a STAT that the cover has finished does not look new to the silent holder", async () => {
  await ward.ctl("role", "escalate", "cardio", "otto:2s");
  await lena.find(ROLE);
  await lena.send(EYRE, "STAT");
  await reply(noor, GALE, "Which dose?");
  await holder.sees("Another STAT from Lena Roth");
  await lena.status(EYRE, "No answer: call");
  await picture(lena, "03", CRAMPED.narrow);
  await cover.openPage(EYRE);
  await picture(cover, "04", CRAMPED.large);
  await reply(cover, EYRE, "What is his saturation?", TAKE);
  await reply(holder, HURD, "Repeat it after five minutes");
  await lena.status(EYRE, "Taken by Otto Brandt");
  await swipe(lena, "What is his saturation?");
  await lena.page.locator(".composer .quotation").waitFor();
  // A reply to an answer that is not marked as read would leave her a Thanks to tap.
  await cover.page.getByText("Not seen yet").first().waitFor({ state: "detached" });
  await reply(lena, EYRE, "It is 96 now");
  await reads(holder, GALE);
  await reply(holder, GALE, "5 mg, slowly");
  await bubble(cover, "It is 96 now").locator(".quotation").tap();
  await cover.page.locator(".found .text", { hasText: "saturation" }).waitFor();
  await eventually(async () => assert.equal(await cover.page.title(), "Wardpost", "Done is refused while a text is unread"));
  await cover.tap("Done");
  await lena.status(EYRE, "Done");
  await holder.toList();
  await eventually(async () => assert.match(await holder.pageRow(EYRE).innerText(), /Done|Taken by Otto Brandt/));
  assert.equal(await banners(holder).count(), 0);
  await picture(holder, "05", PHONE, "dark");
  await holder.openPage(EYRE);
  await holder.page.locator(".page-row:not(.leaving)", { hasText: EYRE }).waitFor({ state: "detached" });
});

test("Done can be undone, and the next page does not join the finished one", async () => {
  await reads(holder, HURD);
  await holder.tap("Done");
  await holder.tap("Undo");
  await holder.status(HURD, "Taken by you");
  await reads(holder, GALE);
  await holder.tap("Done");
  await noor.status(GALE, "Done");
  await noor.shows(threads[GALE]);
  await noor.leave("Thanks");
  threads[GALE].push("Thanks");
  await reads(noor, GALE, { finished: true });
  await noor.audit();
  await noor.tap("New page");
  await noor.pageRow(HURD).getByText("Repeat it after five minutes").waitFor();
  await noor.audit();
  await picture(noor, "06");
  await noor.send(NEXT);
  await noor.shows([NEXT]);
  await noor.find("Mira Holt");
  await noor.send("Coffee later?");
  await holder.open("Noor Vance");
  await holder.shows(["Coffee later?"]);
  await holder.pageRow(NEXT).getByText("1 unread").waitFor();
});

test("a hand-over offers exactly the unfinished pages, rings once and not as a STAT, and is taken from one list", async () => {
  await successor.sees("No messages yet");
  await successor.page.evaluate(() => {
    window.rings = { stat: 0, other: 0 };
    navigator.vibrate = (pattern) => ++window.rings[pattern.length > 4 ? "stat" : "other"];
  });
  await eventually(async () => assert.equal(await holder.page.title(), "(1) Wardpost", "she has read the chat"));
  // Without a Take, it could follow the role by itself.
  await holder.openPage(NEXT);
  await holder.tap("Take");
  await eventually(async () => assert.equal(await holder.page.title(), "Wardpost"));
  await holder.toList();
  await holder.tap("End my shift");
  await holder.page.getByLabel("I stay on duty").tap();
  await holder.page.getByRole("dialog").locator(".row", { hasText: "Sam Berg" }).tap();
  const offered = holder.page.getByRole("list", { name: "Pages for you" }).locator("li", { hasText: "To Sam Berg" });
  assert.deepEqual(await offered.locator(".subject").allTextContents(), [HURD, NEXT]);
  await holder.tap("Hand over");
  for (const page of [HURD, NEXT]) {
    threads[page].push("Forwarded to Sam Berg.");
    await holder.pageRow(page).getByText("Waiting for Sam Berg (still yours)").waitFor();
  }
  await picture(holder, "07");
  await successor.tap("Review and take 2 forwarded pages");
  await successor.page.locator(".forwarded > li", { hasText: HURD }).getByText("Give atropine").waitFor();
  await successor.sees("Taken earlier by Mira Holt · Handed over by Mira Holt");
  assert.deepEqual(await successor.page.locator(".forwarded .text").allTextContents(), [...threads[HURD].slice(0, -1), NEXT]);
  await successor.audit();
  await picture(successor, "08");
  await successor.tap("Take 2 pages");
  await holder.lists([]);
  await reads(successor, HURD);
  const { stat, other } = await successor.page.evaluate(() => window.rings);
  assert.deepEqual([stat, other], [0, 1]);
  await reads(noor, HURD);
  await noor.status(HURD, "Taken by Sam Berg");
  await picture(noor, "09", PHONE, "dark");
  await reply(noor, HURD, "Her pulse is 58 now");
});

test("a reopened page goes to the new holder, who forwards it, and everybody ends with the same pages", async () => {
  await reply(lena, EYRE, "He is worse again", "Send urgently");
  await reads(successor, EYRE);
  await successor.tap("Forward");
  await successor.page.getByRole("searchbox").fill("Otto");
  await successor.page.locator('dialog [aria-busy="false"] .row', { hasText: "Otto Brandt" }).click();
  await successor.page.getByLabel("Note").fill("Please repeat the gas");
  await successor.audit();
  await successor.tap("Forward to Otto Brandt");
  threads[EYRE].push("Please repeat the gas");
  await reads(cover, EYRE);
  await reply(cover, EYRE, "Coming up", TAKE);
  await lena.status(EYRE, "Taken by Otto Brandt");
  await all([lena, cover], (phone) => phone.shows(threads[EYRE]));

  // At a desk, the list stands beside the page.
  await successor.layout(DESKTOP);
  await successor.pageRow(HURD).click();
  await reply(successor, HURD, "Good, no more atropine");
  await picture(successor, "10");
  await successor.lists([HURD, NEXT]);
  await successor.audit();
  for (const page of [HURD, NEXT]) await all([noor, successor], (phone) => reads(phone, page));
  await all([noor, holder], (phone) => reads(phone, GALE, { finished: true }));
  for (const phone of [noor, lena, holder, cover, successor]) {
    await phone.toList();
    assert.deepEqual(await phone.page.locator(".caution.check, .status.failed").allTextContents(), []);
    assert.deepEqual(phone.faults, []);
  }
});
