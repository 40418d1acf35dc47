// The direct path between two browsers in network namespaces. WP_SEED chooses other random faults.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { burst, Pair } from "./pair.mjs";
import { eventually, ROOT, STRICT } from "./ward.mjs";

const DIRECT = "It went directly from phone to phone.";
const pair = new Pair();
const needs = { skip: !STRICT && (await pair.refused) };
let ward, ann, bob;

const having = (texts, prefix) => texts.filter((text) => text.startsWith(prefix));
const showsOnce = (phone, prefix, texts) => eventually(async () => assert.deepEqual(having(await phone.texts(), prefix), texts));

async function noWarnings() {
  for (const phone of [ann, bob]) {
    assert.deepEqual(await phone.page.evaluate(() => window.probe.notes), []);
    assert.deepEqual(phone.faults, []);
  }
}

/** Waits until both ends hold a pass: only then does Bob's phone confirm a direct copy. */
async function flowing() {
  await pair.linked();
  const sent = () => bob.page.evaluate(() => window.probe.sent);
  const earlier = await sent();
  await eventually(async () => {
    const text = `ping ${Date.now()}`;
    await pair.deliver(text);
    await ann.status(text, /Delivered|Read/);
    assert.ok((await sent()) > earlier);
  });
}

/** A picture that stays too large for one piece of a frame (direct/link.ts). */
async function noise(page) {
  const url = await page.evaluate(() => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 500, height: 500 });
    const pixels = Uint8ClampedArray.from({ length: 1_000_000 }, (_, at) => (at % 4 === 3 ? 255 : Math.random() * 255));
    canvas.getContext("2d").putImageData(new ImageData(pixels, 500), 0, 0);
    return canvas.toDataURL("image/jpeg");
  });
  return Buffer.from(url.split(",")[1], "base64");
}

async function clear(phone, peer) {
  for (const button of ["Details", "Delete conversation", "Delete"]) await phone.tap(button);
  await phone.button("New message").waitFor();
  await phone.find(peer);
}

/** Moves the clock of both devices forward, and that of the cluster at its next start. */
async function skew(minutes) {
  ward.env.WARDPOST_CLOCK_SKEW_MS = Number(ward.env.WARDPOST_CLOCK_SKEW_MS ?? 0) + minutes * 60_000;
  for (const worker of [...ann.page.workers(), ...bob.page.workers()]) {
    await worker.evaluate((ms) => {
      const { now } = Date;
      Date.now = () => now() + ms;
    }, minutes * 60_000);
  }
}

before(async () => {
  if (needs.skip) return;
  await pair.start();
  ({ ward, ann, bob } = pair);
});
after(() => pair.stop());

test("a playground connects two phones although multicast is blocked", needs, async () => {
  await flowing();
  await eventually(async () => assert.ok((await pair.metric("channels")) >= 1));
});

// Only the full suite runs the tests below.

test("bad direct frames are dropped and never suppress the routed copy", needs, async () => {
  await ward.gateways("kill");
  await ann.page.evaluate(() => {
    window.probe.change = (piece) => [piece, piece, (window.replay = piece)];
  });
  await ann.send("frame replayed");
  await ann.explains("frame replayed", DIRECT);
  await ann.page.evaluate(() => {
    window.probe.change = (piece) => {
      window.probe.change = (next) => [next];
      const forged = piece.slice(0, 80) + (piece[80] === "A" ? "B" : "A") + piece.slice(81);
      const oversized = [...Array(20).fill(`+${"A".repeat(60_000)}`), piece];
      return [forged, piece.slice(0, -8), ".", "?", new Uint8Array(9), ...oversized, window.replay];
    };
  });
  await ann.send("frame damaged");
  // The channel is ordered, so Bob has handled all of those when this one shows.
  await ann.send("in another lane", "Urgent");
  await ann.explains("in another lane", DIRECT);
  await ann.menu("Open the conversation");
  await ann.status("frame damaged", "Sending");
  await showsOnce(bob, "frame", ["frame replayed"]);
  await ward.gateways("start");
  await ann.status("frame damaged", /Delivered|Read/);
  await showsOnce(bob, "frame", ["frame replayed", "frame damaged"]);
  // An open page would outlast the deletion of its conversation.
  await ann.pageRow("in another lane").click();
  await ann.menu("Recall");
  await ann.tap("Back");
  await eventually(async () => assert.ok((await pair.metric("copies_won")) >= 2));
  await noWarnings();
});

test("frames do not pile up without limit while the device core is busy", needs, async () => {
  await flowing();
  await bob.page.evaluate(() => {
    const { postMessage } = Worker.prototype;
    const stalled = (window.stalled = []);
    Worker.prototype.postMessage = function (message) {
      const post = () => postMessage.call(this, message);
      return message.json?.includes('"frame":"?') ? stalled.push(post) : post();
    };
  });
  const queued = await bob.page.evaluate(() => {
    const data = `.${"?".repeat(600_000)}`;
    for (let count = 0; count < 100; count++) window.probe.channel.dispatchEvent(new MessageEvent("message", { data }));
    return new Promise((resolve) => setTimeout(() => resolve(window.stalled.length)));
  });
  await bob.page.evaluate(() => window.stalled.splice(0).forEach((post) => post()));
  assert.ok(queued >= 30 && queued <= 60, `${queued} frames were queued`);
  await flowing();
});

test("the conversation outlives the cluster, and is then recorded once", needs, async () => {
  const desks = { bob: await ward.terminal("ann"), ann: await ward.terminal("bob") }; // By their peer.
  await flowing();
  await ward.gateways("kill");
  await ward.ctl("playground", "kill", "--node", "router-1");
  const texts = [];
  for (const round of [1, 2, 3]) {
    for (const user of ["ann", "bob"]) {
      texts.push(`outage ${user} ${round}`);
      await pair[user].send(texts.at(-1));
      await pair[user].explains(texts.at(-1), DIRECT);
    }
    if (round === 1) await skew(11);
  }
  await ann.attach(await noise(ann.page));
  await ann.button("Remove photo").waitFor();
  await ann.send("a photo");
  // A photo is drawn only on screen, and the conversation stops scrolling at the first unread message.
  await bob.message("a photo").scrollIntoViewIfNeeded();
  await bob.message("a photo").locator("canvas[data-drawn]").waitFor();
  // This banner comes after a delay, and Take ignores a tap if it has just been moved.
  for (const phone of [ann, bob]) await phone.sees("Direct connection only");
  await ann.send("bed 4 now", "STAT");
  await ann.explains("bed 4 now", DIRECT);
  await bob.tap("Take");
  await ann.explains("bed 4 now", "bob took it");
  await ann.audit();
  await ann.page.screenshot({ path: join(ROOT, "build/screenshots/direct.png") });

  await ward.ctl("playground", "up");
  await bob.tap("Done");
  await ann.status("bed 4 now", "Done");
  await ann.menu("Open the conversation");
  await bob.open("ann");
  for (const user of ["ann", "bob"]) await pair[user].status(`outage ${user} 3`, /Delivered|Read/);
  for (const phone of [ann, bob]) await showsOnce(phone, "outage", texts);
  for (const [peer, desk] of Object.entries(desks)) {
    await eventually(async () => {
      const history = await desk.history(peer);
      const copies = history.map(({ text }) => text);
      for (const prefix of ["outage ann", "outage bob"]) assert.deepEqual(having(copies, prefix), having(texts, prefix));
      for (const text of ["a photo", "bed 4 now"]) assert.deepEqual(having(copies, text), [text]);
      assert.equal(history.find(({ text }) => text === "bed 4 now").acknowledged?.by, "recipient");
      assert.ok(!history.some(({ missing, state }) => missing || state === "unreadable"));
    });
  }
  await noWarnings();
});

test("without routers, the channel works until the grace period ends", needs, async () => {
  await flowing();
  await ward.ctl("playground", "kill", "--node", "router-1");
  for (const phone of [ann, bob]) await phone.sees("Direct connection only");
  await ann.send("gateways alone");
  await ann.explains("gateways alone", DIRECT);
  await ward.gateways("kill");
  await skew(15);
  await pair.linked(false);
  await ann.send("after the grace");
  await ann.status("after the grace", "Sending");
  await ward.ctl("playground", "up");
  await showsOnce(bob, "after the grace", ["after the grace"]);
});

test("the routed path serves when the policy is off or peer traffic is blocked", needs, async () => {
  await pair.linked();
  await ward.ctl("policy", "set", "direct_path", "off");
  await pair.linked(false);
  await pair.deliver("policy off");
  await pair.lab("cut", "ann", "bob");
  await ward.ctl("policy", "set", "direct_path", "on");
  await pair.reopen();
  for (const number of [1, 2, 3]) await pair.deliver(`isolated ${number}`);
  await pair.linked(false);
  assert.equal(await ann.page.locator(".banner[role=alert]").count(), 0);
  await pair.lab("heal");
});

test("1,000 messages are shown once and in order while either path fails at random", needs, async () => {
  let seed = Number(process.env.WP_SEED ?? 1);
  const random = (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
  const delay = (phone, ms) => phone.page.evaluate((value) => (window.probe.delayMs = value), ms);
  const faults = [
    () => pair.lab("cut", "ann", "bob"),
    () => pair.lab("cut", "ann", "cluster"),
    () => pair.lab("cut", "bob", "cluster"),
    () => pair.lab("isolate", "bob"),
    () => pair.lab("bad_wire", "cluster", "--delay", "40+20"),
    () => Promise.all([delay(ann, 1500), delay(bob, 300)]),
  ];
  await flowing();
  const counts = async () => [await pair.metric("copies_won"), await pair.metric("copies_lost")];
  const earlier = await counts();
  const sent = { ann: [], bob: [] };
  for (let round = 0; round < 20; round++) {
    await faults[random(faults.length)]();
    for (const [user, texts] of Object.entries(sent)) {
      const fresh = Array.from({ length: 25 }, (_, index) => `${user} ${texts.length + index};`);
      texts.push(...fresh);
      await burst(pair[user], fresh);
    }
    await sleep(200 + random(600));
    await pair.lab("heal");
    await pair.lab("good_wire", "cluster");
    await Promise.all([delay(ann, 0), delay(bob, 0)]);
    if (round % 2 === 0) continue;
    for (const [user, texts] of Object.entries(sent)) {
      await pair[user].status(texts.at(-1), /Delivered|Read/);
      for (const phone of [ann, bob]) await showsOnce(phone, `${user} `, texts.slice(-50));
    }
    // A short conversation draws faster. A late duplicate would show in the next comparison.
    await Promise.all([clear(ann, "bob"), clear(bob, "ann")]);
  }
  await noWarnings();
  await eventually(async () =>
    assert.ok(
      (await counts()).every((count, index) => count > earlier[index]),
      "each path won",
    ),
  );
});

test("a locked phone that cannot hear of its lock is cut off by its peer", needs, async () => {
  await flowing();
  await pair.lab("cut", "bob", "cluster");
  await pair.deliver("before the lock");
  // The 10 s in which a lock takes effect begin when the cluster has it. The command returns later than that.
  const accepted = eventually(async () => assert.ok((await ward.ctl("device", "list", "bob")).devices.some(({ locked }) => locked)));
  await Promise.all([ward.ctl("device", "lock", "bob/phone"), accepted.then(() => sleep(10_000))]);
  const frames = await ann.page.evaluate(() => window.probe.sent);
  await ann.send("after the lock");
  await bob.send("from the locked phone");
  await ann.status("after the lock", /Sent|[Dd]elivered/);
  await pair.linked(false);
  assert.equal(await ann.page.evaluate(() => window.probe.sent), frames);
  assert.equal(await bob.message("after the lock").count(), 0);
  assert.equal(await ann.message("from the locked phone").count(), 0);
});
