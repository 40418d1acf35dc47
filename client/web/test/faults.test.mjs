// Nothing is lost, repeated or out of order when the network, the page, the storage or a server fails.
import assert from "node:assert/strict";
import { cpSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Phone } from "./phone.mjs";
import { eventually, ROOT, run, sparePort, Ward } from "./ward.mjs";

const ward = new Ward();
const expected = []; // The whole conversation.
let ann, cy;

async function write(text, lane) {
  await ann.send(text, lane);
  expected.push(text);
}

async function agree() {
  await eventually(async () => assert.deepEqual(await cy.texts("ann"), expected));
  await eventually(async () => assert.deepEqual((await ann.texts()).slice(-40), expected.slice(-40)));
}

async function resume() {
  await ann.unlock();
  await ann.open("cy");
}

before(async () => {
  await ward.start("--routers", "3", "--gateways", "2");
  await ward.ctl("cluster", "await-safe");
  ann = await Phone.enrolled(ward, "ann");
  cy = await ward.terminal("cy");
  await ann.find("cy");
  await write("hello");
  await agree();
  await ann.installed();
});
after(() => ward.stop());

test("each gateway and the leader are killed during a conversation", async () => {
  const { shard } = (await ward.ctl("user", "list")).users.find(({ user }) => user === "ann");
  const { leader } = (await ward.ctl("shard", "list")).shards.find((row) => row.shard === shard);
  for (const node of ["gateway-1", "gateway-2", leader]) {
    const killed = ward.ctl("playground", "kill", "--node", node);
    for (const number of [1, 2, 3]) await write(`${node} ${number}`);
    await killed;
    await agree();
    await cy.wardpost("send", "ann", `reply ${node}`);
    expected.push(`reply ${node}`);
    await agree();
    await ward.ctl("playground", "start", "--node", node);
  }
});

// Only the full suite runs the tests below.

test("an offline cold start shows the history, and what is written leaves by itself", async () => {
  await ann.close();
  await ward.gateways("kill");
  await ann.launch();
  await resume();
  await ann.shows(expected);
  await write("written offline");
  await ann.status("written offline", "Sending");
  assert.equal(await ann.page.getByRole("alert").count(), 0, "a short outage shows nothing alarming");
  await ann.sees("Not connected. If it is urgent, call.");
  await ann.audit();

  await ann.close();
  await ann.launch();
  await resume();
  await write("also offline");
  await ward.gateways("start");
  await ann.status("also offline", /Delivered|Read/);
  await agree();
  assert.equal(await ann.page.getByRole("alert").count(), 0);
});

test("a page is killed in mid-send", async () => {
  for (const round of [1, 2, 3]) {
    const burst = Array.from({ length: 8 }, (_, index) => `burst ${round}.${index}`);
    const session = await ann.context.newCDPSession(ann.page);
    const shown = await ann.page.evaluate(async (texts) => {
      const field = document.querySelector("textarea");
      for (const text of texts) {
        field.value = text;
        field.dispatchEvent(new Event("input"));
        document.querySelector(".send").click();
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
      const count = () => [...document.querySelectorAll(".text")].filter((text) => texts.includes(text.textContent)).length;
      while (count() === 0) await new Promise((resolve) => setTimeout(resolve));
      return count();
    }, burst);
    const crashed = ann.page.waitForEvent("crash");
    session.send("Page.crash").catch(() => undefined);
    await crashed;
    await ann.close();
    await ann.launch();
    await resume();
    const kept = (await ann.texts()).filter((text) => burst.includes(text));
    assert.ok(kept.length >= shown, "what was on screen is stored");
    expected.push(...burst.slice(0, kept.length));
    await agree();
  }
});

test("a second tab takes over only when asked", async () => {
  const first = ann.page;
  ann.page = await ann.context.newPage();
  await ann.page.goto(ward.url);
  await ann.sees("open in another tab");
  await ann.audit();
  await cy.wardpost("send", "ann", "to the first tab");
  expected.push("to the first tab");
  await first.locator(".message", { hasText: "to the first tab" }).waitFor();
  await ann.tap("Use it here");
  await first.getByText("open in another tab").waitFor();
  await resume();
  await write("from the second tab");
  await agree();
  await first.close();
});

test("a waiting tab takes over by itself when the other closes", async () => {
  const first = ann.page;
  ann.page = await ann.context.newPage();
  await ann.page.goto(ward.url);
  await ann.sees("Messages arrive and ring only there");
  await first.close();
  await resume();
  await write("from the remaining tab");
  await agree();
});

test("a running app follows a gateway to a new address", async () => {
  const address = `127.0.0.1:${await sparePort()}`;
  await ward.ctl("playground", "kill", "--node", "gateway-2");
  await ward.reconfigure((text) =>
    text.replaceAll(ward.info.gateways[0].ws, address).replace(/^( +gateways:).*/m, `$1 ws://${address}/mqtt`),
  );
  await write("to the new address");
  await agree();
  const storedPolicy = async () => (await caches.match("index.html")).headers.get("content-security-policy");
  await eventually(async () => assert.ok((await ann.page.evaluate(storedPolicy)).includes(address)));

  // A failed download leaves the new addresses beside files with the old policy. The next look repairs that.
  await ann.page.evaluate(async () => {
    const cache = await caches.open((await caches.keys())[0]);
    const headers = { "content-security-policy": "connect-src 'self'" };
    await cache.put("index.html", new Response((await cache.match("index.html")).body, { headers }));
    await fetch("config.json");
  });
  await eventually(async () => assert.ok((await ann.page.evaluate(storedPolicy)).includes(address)));
  await ward.ctl("playground", "start", "--node", "gateway-2");
});

test("a new version installs itself and keeps the store and the outbox", async () => {
  const source = join(ward.folder, "next/client/web");
  for (const name of ["build.mjs", "tsconfig.json", "src", "static"])
    cpSync(join(ROOT, "client/web", name), join(source, name), { recursive: true });
  symlinkSync(join(ROOT, "client/web/node_modules"), join(source, "node_modules"));
  symlinkSync(join(ROOT, "build"), join(ward.folder, "next/build"));
  const main = join(source, "src/main.tsx");
  writeFileSync(main, `${readFileSync(main, "utf8")}\ndocument.body.dataset.version = "next";\n`);

  await ward.gateways("kill");
  await write("queued across the update");
  await ann.close();
  await run("node", [join(source, "build.mjs"), ward.app]);
  await ward.gateways("start");
  await ann.launch();
  await ann.page.locator("body[data-version=next]").waitFor();
  await resume();
  await agree();
  assert.equal(await ann.page.evaluate(async () => (await caches.keys()).length), 1);
  assert.equal(readdirSync(ward.app).filter((name) => /^app-.*js$/.test(name)).length, 1);
});

test("full storage gets a clear message and loses nothing", async () => {
  const session = await ann.context.newCDPSession(ann.page);
  const origin = new URL(ward.url).origin;
  await session.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 1 });
  // The browser has granted some room in advance, and the store frees pages as it goes: a retry may succeed.
  // A failure disconnects the device. Further ones must not cancel its next attempt to connect.
  let text;
  for (let number = 0, refusals = 0; refusals < 4;) {
    assert.ok(number < 200, "the storage never filled");
    text = `large ${number};${"x".repeat(60_000)}`;
    if (refusals === 0) await ann.field.fill(text);
    assert.equal(await ann.field.inputValue(), text, `after ${refusals} refusals`);
    await ann.tap("Send");
    const refusal = ann.page.getByText("Not sent. Storage on this device is full");
    await ann.message(`large ${number};`).or(refusal).waitFor();
    refusals = (await refusal.isVisible()) ? refusals + 1 : 0;
    if (refusals === 0) {
      expected.push(text);
      number++;
    }
  }
  await session.send("Storage.overrideQuotaForOrigin", { origin });
  await ann.tap("Send");
  expected.push(text);
  await agree();
});
