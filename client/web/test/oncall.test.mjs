// Who is on call, in a hospital with more roles than one answer holds; and the names of teams.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { CRAMPED, Phone, PHONE } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const CLINICS = 110;
const ROLE = "Cardiology on call";
const ward = new Ward();
let ann, omar;

const dialled = (name) => ann.page.getByRole("link", { name: `Call ${name}` }).getAttribute("href");
const listed = (count) => eventually(async () => assert.equal(await ann.page.locator(".on-call li").count(), count));

async function openOnCall() {
  await ann.toList();
  await ann.tap("New message");
  await ann.tap("Who is on call");
}

before(async () => {
  await ward.start();
  await ward.staff(["ann", "Ann Lee", "Nurse", "Ward 4", "ward4"], ["omar", "Omar Haddad", "Registrar", "Cardiology", "ward4"]);
  await ward.ctl("user", "set", "omar", "--phone", "4712");
  await ward.ctl("role", "add", "cardio", "--name", ROLE);
  await ward.ctl("role", "assign", "cardio", "omar", "--until", "8h");
  await ward.ctl("role", "add", "renal", "--name", "Renal and transplant registrar on call", "--phone", "4711");
  for (let at = 1; at <= CLINICS; at++) await ward.ctl("role", "add", `clinic${at}`, "--name", `Outpatient clinic ${at}`);
  [ann, omar] = await Promise.all([Phone.enrolled(ward, "ann", { pin: "" }), ward.terminal("omar")]);
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("every role is listed with its holder, to call or to write to", async () => {
  await openOnCall();
  await listed(CLINICS + 2);
  assert.match(await ann.row(ROLE).innerText(), /Omar Haddad until \d\d:\d\d/);
  assert.match(await ann.row("Renal").innerText(), /Nobody holds it/);
  assert.deepEqual([await dialled("Omar Haddad"), await dialled("Renal")], ["tel:4712", "tel:4711"]);
  await ann.page.getByRole("searchbox").fill("oncall");
  await listed(2);
  for (const layout of [...Object.values(CRAMPED), PHONE]) {
    const { width } = await ann.layout(layout);
    const call = await ann.page.getByRole("link", { name: "Call Renal" }).boundingBox();
    assert.ok(call.width >= 44 && call.x + call.width <= width);
    await ann.audit();
  }
  await ann.row(ROLE).tap();
  await ann.send("Bed 4: new AF");
  await ann.status("Bed 4", "Waiting for Omar Haddad");
});

test("the terminal lists the same roles", async () => {
  const lines = (await omar.wardpost("role", "--all")).trim().split("\n");
  assert.equal(new Set(lines).size, CLINICS + 2);
  assert.match(lines.at(-1), /^%renal .*tel\. 4711$/);
});

test("a new message offers roles, and finds them and teams as people write", async () => {
  await ann.toList();
  await ann.tap("New message");
  await ann.row(ROLE).waitFor();
  await ann.audit();
  await ward.ctl("team", "name", "ward4", "Stroke unit");
  const searches = { "oncall cardiology": ROLE, "cardiology registrar on call": ROLE, "ward 4": "Stroke unit", stroke: "Stroke unit" };
  for (const [text, name] of Object.entries(searches)) {
    await ann.page.getByRole("searchbox").fill(text);
    await ann.searched();
    await ann.row(name).waitFor();
  }
  await ann.row("Stroke unit").tap();
  await ann.send("Handover at eight");
  await ann.status("Handover", "Delivered");
  await ann.page.getByRole("heading", { name: "Stroke unit" }).waitFor();
  await ann.toList();
  await ann.row("Stroke unit").waitFor();
});

test("without a connection the list keeps the roles' numbers, and names no holder", async () => {
  await openOnCall();
  await listed(CLINICS + 2);
  await ward.gateways("kill");
  await ann.sees("the holders are not known");
  assert.match(await ann.row(ROLE).innerText(), /Holder not known/);
  assert.equal(await dialled("Renal"), "tel:4711");
  await openOnCall();
  await ann.row(ROLE).getByText("Holder not known").waitFor();
  await ann.audit();
  await ann.find("stroke");
  await ann.page.getByRole("heading", { name: "Stroke unit" }).waitFor();
});
