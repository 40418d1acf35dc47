// What any messenger has: a message's menu, links, search with Back, and a busy list.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { DESKTOP, Phone } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const NOTE = "Rota at https://ward.example/rota, or ask x4413";
const ward = new Ward();
let ann, cy, rota;

const picture = (name) => process.env.WP_WEB_PICTURES && new Camera(ann).single(`everyday-${name}`);
const atDepth = (depth) => ann.page.waitForFunction((wanted) => (history.state ?? 0) === wanted, depth);
const titled = (title) => eventually(async () => assert.equal(await ann.page.title(), title));

before(async () => {
  await ward.start();
  await ward.ctl("policy", "set", "device_keep_days", "30", "--yes");
  await ward.staff(["ann", "Ann Öberg", "Nurse", "ICU", "icu"], ["cy", "Cy Lindqvist", "Consultant", "ICU", "icu"]);
  ann = await Phone.enrolled(ward, "ann", { pin: "" });
  cy = await ward.terminal("cy");
  rota = await ward.integration("rota");
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("a message has links, and its menu copies it and gives a thumbs-up", async () => {
  await cy.wardpost("send", "#icu", NOTE);
  await ann.open("#icu");
  const links = await ann
    .message(NOTE)
    .getByRole("link")
    .evaluateAll((all) => all.map(({ href }) => href));
  assert.deepEqual(links, ["https://ward.example/rota", "tel:4413"]);
  await ann.context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await ann.details(NOTE);
  await picture("menu");
  await ann.choose("Copy");
  await ann.page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal(await ann.page.evaluate(() => navigator.clipboard.readText()), NOTE);
  await ann.details(NOTE);
  await ann.choose("Thumbs-up");
  await eventually(async () => assert.match(await cy.wardpost("history", "#icu"), /thumbs-up from ann/));
  assert.deepEqual(await cy.texts("#icu"), [NOTE]);
  await picture("thumb");
  await ann.audit();
});

test("a hit opens its page with the replies, and either Back returns to the results", async () => {
  await cy.wardpost("send", "ann", "Quill, Tess, bed 1: pulse 38", "--lane", "urgent");
  await cy.wardpost("send", "ann", "Quill, Tess moves to bed 12");
  await ann.openPage("pulse 38");
  await ann.button("More actions").press("Enter");
  await ann.button("Copy").waitFor();
  assert.equal(await ann.button("Thumbs-up").count(), 0, "nobody has taken the page");
  await ann.tap("Close");
  await ann.send("Atropine given", undefined, "Send and take it");
  await ann.open("Cy Lindqvist");
  await titled("Wardpost");
  await ann.toList();
  await ann.tap("Search");
  await ann.page.getByRole("searchbox").fill("tess quill bed 1");
  const hits = ann.page.getByRole("list", { name: "Messages" }).getByRole("button");
  for (const back of [() => ann.tap("Back"), () => ann.page.goBack()]) {
    await hits.press("Enter");
    await ann.shows(["Quill, Tess, bed 1: pulse 38", "Atropine given"]);
    await ann.page.waitForFunction(() => history.state === 2);
    await back();
    assert.equal(await ann.page.getByRole("searchbox").inputValue(), "tess quill bed 1");
  }
  await ann.page.goBack();
  await ann.button("New message").waitFor();
});

test("jumping to the end clears a count, and so does the list's menu, which also pins and mutes", async () => {
  await rota(
    "ann",
    Array.from({ length: 40 }, (_, at) => `Note ${at}`),
  );
  await titled("(40) Wardpost");
  await ann.open("rota");
  await ann.page.locator(".jump").click();
  await titled("Wardpost");
  await ann.toList();

  const menu = (name) => ann.row(name).dispatchEvent("touchstart");
  await menu("#icu");
  await ann.choose("Pin");
  await ann.page.locator(".row").first().getByRole("img", { name: "Pinned" }).waitFor();
  await rota("ann", ["Swap?", "Anyone?"]);
  await rota("ann", "No cover tonight", "urgent");
  await titled("(3) Wardpost");
  await menu("rota");
  await ann.choose("Mute");
  await picture("mute");
  await ann.choose("8 hours");
  await titled("(1) Wardpost");
  await picture("list");
  await ann.audit();
  await menu("rota");
  await ann.choose("Mark as read");
  await ann.row("rota").locator(".count").waitFor({ state: "detached" });
  await ann.pageRow("No cover tonight").getByText("1 unread").waitFor();
});

test("a chat that another device has pinned is listed without any message", async () => {
  const second = await Phone.enrolled(ward, "ann", { pin: "" });
  await ann.row("rota").dispatchEvent("contextmenu");
  await ann.choose("Pin");
  await second.row("rota").getByText("No messages").waitFor();
  if (process.env.WP_WEB_PICTURES) await new Camera(second).single("everyday-pinned");
  await rota("ann", "No cover tomorrow", "urgent");
  await second.sees("Only pages");
  await second.row("rota").dispatchEvent("contextmenu");
  await second.choose("Unpin");
  await second.row("rota").waitFor({ state: "detached" });
});

test("the settings show the hospital's period for keeping messages", async () => {
  await ann.tap("Settings");
  await ann.sees("Kept here for 30 days");
});

test("the browser's Back closes the settings, and stays in the app", async () => {
  await ann.page.goBack();
  await ann.page.getByRole("dialog").waitFor({ state: "detached" });
  await ann.row("#icu").waitFor();
});

test("each dialog is one step for Back, until it is closed", async () => {
  await ann.tap("Settings");
  await ann.tap("Erase this device");
  await atDepth(2);
  await ann.page.goBack();
  await ann.page.getByText("Erase this device?").waitFor({ state: "detached" });
  await atDepth(1);
  await ann.tap("Close");
  await atDepth(0);
});

test("Back keeps a forward's note, for that page only", async () => {
  const note = ann.page.getByLabel("Note (optional)");
  for (const text of ["No cover tonight", "No cover tomorrow"]) {
    await ann.openPage(text);
    await ann.tap("Keep on my list");
    await ann.status(text, "Taken by you");
  }
  async function forward(text) {
    await ann.openPage(text);
    await ann.tap("Forward");
    await ann.page.getByRole("searchbox").fill("Lindqvist");
    await ann.page.getByRole("dialog").locator(".row", { hasText: "Cy Lindqvist" }).press("Enter");
    await note.waitFor();
  }
  for (const [text, kept] of [
    ["No cover tonight", ""],
    ["No cover tomorrow", ""],
    ["No cover tonight", "About No cover tonight"],
  ]) {
    await forward(text);
    assert.equal(await note.inputValue(), kept);
    await note.fill(`About ${text}`);
    await atDepth(2);
    await ann.page.goBack();
    await note.waitFor({ state: "detached" });
  }
});

test("Back closes a search, but not the page beside it", async () => {
  await ann.layout(DESKTOP);
  await ann.tap("Search");
  await atDepth(2);
  await ann.page.goBack();
  await ann.button("New message").waitFor();
  await ann.shows(["No cover tonight"]);
});
