// `wardpostctl console`, through the admin socket of one router. WP_SCREENSHOTS names a folder for every screen.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";

import jsQR from "jsqr";

import { Phone } from "./phone.mjs";
import { BIN, eventually, run, Ward } from "./ward.mjs";

const MARKUP = "<img src=x onerror=alert(1)>";
const SCREEN = { viewport: { width: 1280, height: 860 } };
const ward = new Ward();
let admin, page, link, server, lab;

async function serve(...options) {
  server = spawn(join(BIN, "wardpostctl"), ["console", ...options], { stdio: ["ignore", "pipe", "inherit"] });
  for await (const line of createInterface(server.stdout)) if (line.includes("http://")) return line.trim();
  throw new Error("the console printed no link");
}

async function inspect(name) {
  const folder = process.env.WP_SCREENSHOTS;
  if (folder) await page.screenshot({ path: join(folder, `console-${name}.png`) });
  await admin.audit();
  assert.equal(await page.locator("main img").count(), 0);
}

async function visit(name) {
  await page.goto(new URL(`#${name.toLowerCase()}`, link).href);
  await page.getByRole("heading", { name, level: 1 }).waitFor();
}

const fill = (label, text) => page.getByLabel(label).last().fill(text);
const close = () => admin.button("Close").last().click();

/** Waits until the dialog with this form has loaded its list, which moves the controls. */
async function loaded(button) {
  await admin.button(button).waitFor();
  await page.getByRole("dialog").getByText("Loading…").waitFor({ state: "detached" });
}

/** Waits until the last table on the page has exactly these cells in one column. */
function shows(column, cells, within = page) {
  const found = within.locator("table").last().locator(`td:nth-child(${column})`);
  return eventually(async () => assert.deepEqual(await found.allTextContents(), cells));
}

const BOB = "Dr Bob Okafor (bob) 4100";

before(async () => {
  await ward.start("--routers", "3", "--gateways", "2", "--shards", "8");
  await ward.staff(
    ["ann", "Ann Müller", "Charge nurse", "Intensive care", "icu"],
    ["bob", "Dr Bob Okafor", "Registrar", "Cardiology", "icu"],
    ["eve", MARKUP, "ممرضة", "Pharmacy", ""],
  );
  const chain = join(ward.cluster, "ca.pem");
  await ward.ctl("ca", "gateways", ward.info.gateways[0].mqtts, "--certificate", chain, "--web", ward.url);
  lab = await ward.integration("lab");
  await ward.integration("pager");
  link = await serve("--socket", ward.info.routers[2].socket, "--ca", join(ward.cluster, "authority"));
  admin = new Phone(ward, SCREEN);
  await admin.launch(link);
  page = admin.page;
});
after(() => {
  server?.kill();
  return ward.stop();
});

test("the console's link opens one tab, which survives a reload", async () => {
  await admin.sees("Healthy");
  assert.ok(!page.url().includes("token"));
  await page.reload();
  await admin.sees("Healthy");
  const second = await admin.context.newPage();
  await second.goto(link);
  await second.getByText("has already been used").waitFor();
  await second.close();
});

// Only the full suite runs the tests below.

test("the console shows the machines and plots the traffic of all leaders", async () => {
  await eventually(async () => assert.equal(await page.getByRole("img", { name: /Shard \d: leader/ }).count(), 8));
  await admin.sees("gateway-2");
  await admin.sees("No last resort");
  // Leadership gathers on router-1 after the start, so the counters come from another router than ours.
  await page.locator(".machine", { hasText: "router-1" }).getByText("leads 8 shards").waitFor();
  await admin.sees(/^0 queued/);
  await lab("pager", Array(40).fill("potassium 4.1"));
  await admin.sees(/^40 queued/);
  await eventually(async () => {
    await lab("pager", "sodium 140");
    assert.equal(await page.getByRole("img", { name: /^Peak.*: .*[1-9]/ }).count(), 3);
  });
  await inspect("cluster");
});

test("the console finds people and shows names and reasons as text", async () => {
  await visit("People");
  await admin.sees(MARKUP);
  await inspect("people");
  await fill("Search", "NURSE muller");
  await shows(1, ["ann"]);
  await admin.tap("Add a person");
  await fill("Username", MARKUP);
  await admin.tap("Add");
  await admin.sees(`"${MARKUP}" is not a valid username`);
  await inspect("refusal");
  await fill("Username", "Cy");
  await admin.tap("Add");
  await loaded("Save profile");
  await fill(/^Name/, "Cy Young");
  await admin.tap("Save profile");
  await admin.sees("Saved");
  await close();
  // The page reads this list once, from a router that may be a follower.
  const found = async () => (await ward.ctl("user", "list", "--search", "young", "--socket", ward.info.routers[2].socket)).users;
  await eventually(async () => assert.equal((await found()).length, 1));
  await fill("Search", "young");
  await shows(1, ["cy"]);
});

test("the console enrols a device by QR code, then locks, unlocks and wipes it", async () => {
  await admin.tap("cy");
  await loaded("Save profile");
  await admin.tap("Enrol a device");
  const picture = await page.getByRole("img", { name: "QR code" }).screenshot();
  const [pixels, width, height] = await page.evaluate(
    async (bytes) => {
      const image = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
      const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
      canvas.drawImage(image, 0, 0);
      return [canvas.getImageData(0, 0, image.width, image.height).data, image.width, image.height];
    },
    [...picture],
  );
  await inspect("enrol");
  const wardpost = (...words) => run(join(BIN, "wardpost"), ["--home", join(ward.folder, "cy"), ...words]);
  await wardpost("enrol", jsQR(pixels, width, height).data, "--device", "phone");
  ward.closers.push(() => wardpost("stop").catch(() => undefined));
  await close();
  await shows(2, ["Connected"]);
  await shows(3, ["Not set up"]);

  const locks = async () => (await ward.ctl("device", "list", "cy")).devices.map(({ locked }) => locked);
  await admin.tap("Lock");
  await admin.sees("Locked,");
  assert.deepEqual(await locks(), [true]);
  await admin.tap("Unlock");
  await admin.button("Lock").waitFor();
  assert.deepEqual(await locks(), [false]);
  await admin.sees("Barred from single sign-on");
  await inspect("barred");
  await admin.tap("Allow sign-in");
  await admin.tap("Allow sign-in again");
  await admin.button("Allow sign-in").waitFor({ state: "detached" });
  assert.equal((await ward.ctl("device", "list", "cy")).barred_ms, undefined);
  await admin.tap("Wipe");
  await admin.tap("Wipe permanently");
  await admin.sees("is not wiped yet: a second administrator");
  await inspect("person");
  await ward.ctl("policy", "set", "wipe_admins", "one");
  // The policy takes a moment to reach the device's shard.
  await eventually(async () => {
    await admin.tap("Wipe");
    await admin.tap("Wipe permanently");
    await admin.button("Wipe permanently").waitFor({ state: "detached" });
    assert.match(await page.locator("dialog").innerText(), /cy\/phone( is wiped|: key erased)/);
  });
  await shows(2, ["Wiped"]);
  await close();
});

test("the console manages teams", async () => {
  await visit("Teams");
  await admin.tap("Add a team");
  await fill("Team name", "#Code");
  await admin.tap("Add");
  await loaded("Add members");
  await fill("Usernames", "ann, bob nobody");
  await admin.tap("Add members");
  await admin.sees('"nobody" is not a user');
  await page.getByRole("row", { name: "nobody" }).getByRole("button").click();
  await shows(1, ["ann", "bob"]);
  await fill("Display name", "Arrest team");
  await admin.tap("Save name");
  await page.locator("td", { hasText: "Arrest team" }).waitFor();
  await page.getByLabel("Who may send").selectOption("anyone");
  await page.locator("td", { hasText: "Anyone" }).waitFor();
  await fill("Phone", "+44 20 7946 0958");
  await admin.tap("Save phone");
  await page.locator("td", { hasText: "+44 20 7946 0958" }).waitFor();
  await inspect("team");
  await ward.ctl("user", "cover", "ann", "#code");
  await admin.tap("Remove team");
  await admin.sees("User ann needs a new cover in place of #code");
  await inspect("remove-team");
  await ward.ctl("user", "cover", "ann", "none");
  await admin.tap("Remove permanently");
  await admin.sees("No teams found");
  await fill("Search teams", "");
  await shows(1, ["#icu"]);
  await inspect("teams");
});

test("the console shows a role's week across a change of the clocks, and edits overrides", async () => {
  // Nights for more than a year, so the week in which summer time ends is among them.
  const day = (time) => new Date(time).toISOString().slice(0, 10);
  const today = Date.parse(day(Date.now()));
  const days = Array.from({ length: 400 }, (_, index) => new Date(today + index * 86_400_000));
  const sunday = days.slice(14).find((date) => date.getUTCMonth() === 9 && date.getUTCDate() > 24 && !date.getUTCDay());
  const rota = join(ward.folder, "Rota.csv");
  writeFileSync(rota, ["date,start,end,name", ...days.map((date) => `${day(date)},20:00,08:00,Bob Okafor`)].join("\n"));
  await ward.ctl("role", "add", "cardio", "--name", MARKUP);
  await ward.ctl("role", "schedule", "cardio", rota, "--zone", "Europe/Berlin");
  const session = await admin.context.newCDPSession(page);
  await session.send("Emulation.setTimezoneOverride", { timezoneId: "Europe/Berlin" });

  await visit("Roles");
  await shows(2, [MARKUP]);
  await inspect("roles");
  await admin.tap("%cardio");
  await page.getByRole("list", { name: "Week" }).waitFor();
  const title = new Date(+sunday - 6 * 86_400_000).toLocaleString("en-GB", { dateStyle: "long", timeZone: "UTC" });
  await admin.button("Next week").evaluate(async (button, wanted) => {
    for (let weeks = 0; weeks < 60 && !document.querySelector("h2").textContent.endsWith(wanted); weeks++) {
      button.click();
      await new Promise((resolve) => setTimeout(resolve));
    }
  }, title);
  await admin.sees(`Week of ${title}`);
  const shifts = page.locator(".week > li").last().getByRole("button");
  const onSunday = (...texts) => eventually(async () => assert.deepEqual(await shifts.allTextContents(), texts));
  await onSunday("00:00–08:00 bob", "08:00–20:00 Nobody", "20:00–24:00 bob");

  await shifts.first().click();
  assert.equal(await page.getByLabel("From").inputValue(), `${day(sunday - 86_400_000)}T20:00`);
  await fill("Username", "nobody");
  await admin.tap("Save override");
  await page.getByRole("dialog").getByRole("alert").getByText("nobody").waitFor();
  await fill("Username", "Ann");
  await fill("From", `${day(sunday)}T02:30`);
  await admin.tap("Save override");
  await admin.sees("clocks change around");
  await inspect("override");
  await fill("From", `${day(sunday)}T01:00`);
  await admin.tap("Save override");
  await admin.sees("has no usable device");
  await inspect("override-question");
  await admin.tap("Save anyway");
  await onSunday("00:00–01:00 bob", "01:00–08:00 ann Override", "08:00–20:00 Nobody", "20:00–24:00 bob");
  const [{ from_ms, until_ms }] = (await ward.ctl("role", "show", "cardio")).overrides;
  assert.deepEqual([from_ms, until_ms], [sunday - 3_600_000, +sunday + 7 * 3_600_000]);
  await inspect("week");

  await admin.tap("Remove");
  await admin.tap("Remove override");
  await onSunday("00:00–08:00 bob", "08:00–20:00 Nobody", "20:00–24:00 bob");
  await session.send("Emulation.setTimezoneOverride", { timezoneId: "" });
  await ward.ctl("role", "remove", "cardio"); // Its gaps are an alarm.
});

test("the console sets and clears covers", async () => {
  for (const [name, subject, column, cover] of [
    ["People", "bob", 5, "#icu"],
    ["Teams", "#icu", 4, "ann"],
  ]) {
    await visit(name);
    await fill("Search", subject);
    for (const value of [cover, ""]) {
      await admin.tap(subject);
      await loaded("Save cover");
      await fill("Cover for", value);
      await admin.tap("Save cover");
      await admin.sees("Saved");
      await close();
      await shows(column, [value]);
    }
  }
});

test("the console lists an unanswered STAT and traces it", async () => {
  const bob = await ward.terminal("bob");
  await bob.wardpost("stop");
  ward.closers.pop();
  await ward.ctl("user", "set", "bob", "--phone", "4100");
  await lab("bob", "potassium 7.1", "stat");
  await visit("Messages");
  await shows(3, [BOB]);
  assert.equal(await page.getByRole("link", { name: "4100" }).getAttribute("href"), "tel:4100");
  await inspect("messages");
  await page.getByRole("table").getByRole("button").click();
  const id = await page.getByRole("table").getByRole("button").innerText();
  const words = (await ward.ctl("message", "trace", id)).steps.map(({ text }) => text);
  assert.match(words[0], /queued/);
  await shows(2, words);
  await shows(
    3,
    words.map(() => BOB),
  );
  await inspect("trace");
  await admin.tap("Close STAT");
  await admin.sees("Give a reason");
  await fill("Reason", "reached by telephone");
  await admin.tap("Close STAT");
  await admin.button("Close STAT").waitFor({ state: "detached" });
  assert.equal((await ward.ctl("message", "trace", id)).messages[0].state, "closed");
  await inspect("closed");
  await close();
  await admin.sees("No messages found");
  await page.getByLabel("Show").selectOption("All traced messages");
  await shows(3, [BOB]);
  await fill("To (", "#icu");
  await admin.tap("Search");
  await admin.sees("No messages found");
  await fill("Message ID", MARKUP);
  await admin.tap("Trace");
  await admin.sees("Invalid message ID");
  await admin.sees(`Trace of ${MARKUP}`);
  await close();
});

test("the console closes the listed STATs at once, unless the list has changed", async () => {
  const unanswered = () => ward.ctl("message", "list", "--state", "unacknowledged");
  for (const text of ["lactate 6", "lactate 7"]) await lab("bob", text, "stat");
  await page.reload();
  await shows(3, [BOB, BOB]);
  await admin.tap("Close all listed");
  await admin.button("Close 2 STATs").waitFor();
  await fill("Reason", "the ward has telephoned");
  await inspect("close-many");
  await lab("bob", "lactate 8", "stat");
  await admin.tap("Close 2 STATs");
  await admin.sees("The list has changed");
  assert.equal((await unanswered()).length, 3);
  await admin.tap("Close 3 STATs");
  await admin.sees("No messages found");
  assert.deepEqual(await unanswered(), []);
});

test("a STAT to a role shows whom to call", async () => {
  await ward.ctl("role", "add", "stroke", "--name", MARKUP);
  await ward.ctl("ring", "set", "%stroke", "--call", "4200");
  await ward.ctl("role", "assign", "stroke", "bob", "--until", "1h");
  await lab("%stroke", "thrombolysis", "stat");
  await page.reload();
  await shows(3, [`${MARKUP} (%stroke) 4200On call now: ${BOB}`]);
  await inspect("messages-role");

  // A page that the gateway cannot route would raise warnings for the later tests, so the answers are edited.
  await page.route("**/api/run", async (route) => {
    const { verb } = route.request().postDataJSON();
    if (verb !== "message list" && verb !== "message trace") return route.continue();
    const json = await (await route.fetch()).json();
    const { messages = json.output[0], steps = [] } = json.output[0];
    Object.assign(messages[0], { to: "lab", unknown_address: true, meant_for: "bob" });
    steps.splice(0, steps.length, { ...steps[0], name: "lab", unknown_address: true });
    return route.fulfill({ json });
  });
  await admin.tap("Refresh");
  await shows(3, [`Unknown addressMeant for ${BOB}`]);
  await page.getByRole("table").getByRole("button").click();
  await shows(3, ["Unknown address"]);
  await close();
  await page.unroute("**/api/run");
  await ward.ctl("message", "close", "--state", "unacknowledged", "--count", "1", "--reason", "telephoned");
  await ward.ctl("ring", "set", "%stroke", "--call", "none");
  await ward.ctl("role", "remove", "stroke");
});

test("the console sets, tests and removes ring numbers", async () => {
  await ward.ctl("role", "add", "renal");
  for (const [name, address] of Object.entries({ Roles: "%renal", Teams: "#icu", People: "bob" })) {
    await visit(name);
    await admin.tap(address);
    await admin.button("Ring numbers").press("Enter"); // A list that loads can move the button.
    await fill("Number to call", "+44 7700 900-123");
    await admin.tap("Save number");
    await shows(2, ["+447700900123"], page.getByRole("group", { name: "Saved numbers" }));
    assert.equal((await ward.ctl("ring", "list")).rings[0].address, address);
    await fill("Number to call", "");
    await admin.tap("Save number");
    await admin.sees("No number is saved");
  }
  await ward.ctl("role", "remove", "renal");
  await fill("Number to call", "4001 x12");
  await admin.tap("Save number");
  await admin.sees('Nothing was changed: "4001 x12" has an extension');
  await fill("Pager or SMS", "pager:4711");
  await admin.tap("Save target");
  await admin.tap("Test");
  await admin.tap("Ring now");
  await admin.sees("No bridge asks for rings (no-bridge)");
  await inspect("rings");
  await visit("Cluster");
  await shows(2, ["pager:4711"], page.getByRole("group", { name: "Numbers that cannot be rung" }));
  await inspect("unserved");
  await page.getByRole("link", { name: "Open Messages" }).first().click();
  await page.getByRole("heading", { name: "Messages", level: 1 }).waitFor();
  await ward.ctl("ring", "set", "bob", "--text", "none");
  await visit("Cluster");
});

test("the console replaces a lost phone, and the new one hears of what waited", async () => {
  const [{ device }] = (await ward.ctl("device", "list", "bob")).devices;
  await lab("bob", "sodium 118", "urgent");
  await visit("People");
  await fill("Search", "bob");
  await admin.tap("bob");
  await admin.tap("Replace");
  await admin.button("Old device lost? Lock it now").waitFor();
  await inspect("replace");
  await admin.tap("Old device lost? Lock it now");
  await admin.sees("The old device is locked");
  const replacement = await page.getByLabel("Link").inputValue();
  await close();
  await admin.tap("Enrol a device");
  await admin.sees(`If it replaces ${device}`);
  await close();

  const wardpost = (...words) => ward.program("wardpost", ["--home", join(ward.folder, "new"), ...words]);
  await wardpost("enrol", replacement, "--device", "new");
  ward.closers.push(() => wardpost("stop").catch(() => undefined));
  await shows(1, ["new"]);
  await eventually(async () => assert.match(await wardpost("history", "lab", "-o", "json"), /urgent/));
  await close();
});

test("the console shows failing push and held devices", async () => {
  // Only a restore holds a device, so the list's answer is edited. The release goes to the real router.
  let edit = { push: "refused", push_http_status: 403 };
  await page.route("**/api/run", async (route) => {
    if (route.request().postDataJSON().verb !== "device list") return route.continue();
    const json = await (await route.fetch()).json();
    Object.assign(json.output[0].devices[0], edit);
    return route.fulfill({ json });
  });
  await admin.tap("bob");
  await shows(3, ["Refused by the push service (HTTP 403)"]);
  await inspect("push");
  edit = { attached: false, seen_approximate: true };
  await admin.sees(", or up to an hour later");
  await inspect("last-seen");
  edit = { held: true };
  await shows(2, ["Held after a restore"]);
  await inspect("held");
  await admin.tap("Release");
  const answer = page.waitForResponse((response) => response.request().postData()?.includes("device release"));
  await admin.tap("Release device");
  assert.deepEqual((await (await answer).json()).output, [{ user: "bob", device: "new", held: false }]);
  await admin.button("Release device").waitFor({ state: "detached" });
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await close();
});

test("the console lists held devices and lost key shares across all people", async () => {
  // Only a restore does this to a device, so the answer is edited. tests/e2e/test_lost_shares.py has the real lists.
  await page.route("**/api/run", async (route) => {
    const { verb, options } = route.request().postDataJSON();
    if (verb !== "user list" || !options.includes("--state=held")) return route.continue();
    const json = await (await route.fetch({ postData: { verb, words: [], options: ["--search=bob", "--limit=50"] } })).json();
    Object.assign(json.output[0].users[0], { usable: 0, held: ["new"], share_lost: ["new"] });
    return route.fulfill({ json });
  });
  await fill("Search", "");
  await page.getByLabel("Show").selectOption("Held devices");
  await admin.sees("new: key share lost");
  await inspect("held-list");
  for (const [button, verb, output] of [
    ["Release", "Release device", { user: "bob", device: "new", held: false }],
    ["Release all", "Release all devices", { released: 0 }],
  ]) {
    await admin.tap(button);
    const answer = page.waitForResponse((response) => response.request().postData()?.includes("device release"));
    await admin.tap(verb);
    assert.deepEqual((await (await answer).json()).output, [output]);
    await admin.button(verb).waitFor({ state: "detached" });
  }
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("the console prints cards, voids them, and deactivates a leaver", async () => {
  const cards = page.locator(".cards section");
  await page.getByLabel("Show").selectOption("No usable device");
  await shows(1, ["ann", "cy", "eve"]);
  await admin.tap("Print cards");
  assert.equal(await page.getByLabel("Usernames").inputValue(), "ann\ncy\neve");
  await fill("Usernames", "ann, cy nobody eve");
  await inspect("cards-order");
  await admin.tap("Create cards");
  await admin.sees('"nobody" not found');
  assert.deepEqual(await cards.locator("h2").allTextContents(), ["Ann Müller", "Cy Young", MARKUP]);
  assert.match(await cards.nth(1).innerText(), /replaces your device phone/);
  await inspect("cards");
  await page.emulateMedia({ media: "print" });
  assert.equal(await page.getByRole("button").count(), 0);
  if (process.env.WP_SCREENSHOTS) await page.screenshot({ path: join(process.env.WP_SCREENSHOTS, "console-cards-print.png") });
  await page.emulateMedia({ media: null });
  const voided = await cards.first().locator("code").innerText();
  await admin.tap("Back to people");

  await admin.tap("cy");
  await admin.tap("Replacement card");
  await admin.tap("Create cards");
  await admin.sees("1 card ready");
  assert.match(await cards.innerText(), /replaces your device phone/);
  await admin.tap("Back to people");

  await admin.tap("ann");
  await admin.sees("1 unused link");
  await inspect("links");
  await admin.tap("Void links");
  await admin.tap("Void all links");
  await admin.button("Void links").waitFor({ state: "detached" });
  await assert.rejects(ward.program("wardpost", ["--home", join(ward.folder, "ann"), "enrol", voided]));
  await admin.tap("Deactivate");
  await inspect("deactivate");
  await admin.tap("Deactivate permanently");
  await shows(1, ["cy", "eve"]);
  await page.getByLabel("Show").selectOption("Everybody");
  await admin.sees("1 deactivated user not shown");
  assert.equal(await admin.button("ann").count(), 0);
  await inspect("hidden-users");
  await page.getByLabel("Search by name").fill("ann");
  await shows(1, ["ann"]);
  await page.getByLabel("Search by name").fill("");
  await admin.tap("List deactivated users");
  await shows(1, ["ann"]);
  assert.deepEqual((await ward.ctl("team", "member", "list", "icu")).members, ["bob"]);
});

test("the console reports response times, exports them, and says when traces are missing", async () => {
  const nurse = await ward.terminal("bob");
  await lab("bob", "potassium 6.9", "stat");
  await eventually(async () => nurse.wardpost("ack", (await nurse.history("lab")).find(({ text }) => text === "potassium 6.9").id));
  await visit("Cluster");
  await page.locator(".histogram b", { hasText: /[1-9]/ }).first().scrollIntoViewIfNeeded();
  await inspect("histogram");
  await ward.ctl("report", "archive");
  await visit("Report");
  await admin.sees("The archive goes back to");
  const { table, histogram, total } = await ward.ctl("report");
  await shows(
    2,
    table.map(({ stats }) => String(stats)),
  );
  const bars = [...histogram.map(({ count }) => count), total.never_answered];
  assert.deepEqual(await page.locator(".histogram b").allTextContents(), bars.map(String));
  await inspect("report");
  await page.getByLabel("Group by").selectOption("Sending system");
  await fill("First day", "2020-01-01");
  await admin.sees("The report is incomplete");
  await page.getByText(/STATs may be missing from .*2020/).waitFor();
  const [download] = await Promise.all([page.waitForEvent("download"), admin.tap("Export CSV")]);
  assert.match(readFileSync(await download.path(), "utf8"), /\r\nsystem lab,INCOMPLETE,[1-9].*,2020-01-01T00:00:00/);
  await page.setViewportSize({ width: 400, height: 860 });
  await inspect("report-narrow");
  await page.setViewportSize(SCREEN.viewport);
});

test("the console does not ignore a mistyped day", async () => {
  for (const [name, keys] of Object.entries({ Audit: "010126", Report: "0101" })) {
    await visit(name);
    await page.getByLabel("Last day").pressSequentially(keys);
    await admin.sees("Enter a day that exists");
    assert.equal(await page.locator("table").count(), 0);
  }
  assert.ok(await admin.button("Export CSV").isDisabled());
  await fill("Last day", "2020-09-30");
  await admin.sees("No STATs were found");
});

test("the console filters the audit log", async () => {
  await visit("Audit");
  await fill("Action", "team remove");
  await page.getByRole("cell", { name: "team remove" }).waitFor();
  await inspect("audit");
  await fill("Action", "team add");
  await shows(4, ["code", "icu"]);
  await fill("Object", "IC");
  await shows(4, ["icu"]);
  for (const [label, value] of Object.entries({ Actor: "no-such", "Last day": "2001-01-01", "First day": "2999-01-01" })) {
    await fill(label, value);
    await admin.sees("No records found");
    await fill(label, "");
    await shows(4, ["icu"]);
  }
});

test("the console searches and pages people and the audit log", async () => {
  const rows = Array.from({ length: 2000 }, (_, i) => `u${10_000 + i},Person ${10_000 + i},Nurse,Ward ${i % 40}`);
  writeFileSync(join(ward.folder, "many.csv"), `user,name,title,department\n${rows.join("\n")}`);
  await eventually(() => ward.ctl("user", "import", join(ward.folder, "many.csv")));
  const listed = async () => (await ward.ctl("user", "list", "--socket", ward.info.routers[2].socket)).users.length;
  await eventually(async () => assert.equal(await listed(), 2006));
  await visit("People");
  await admin.sees("1–50 of 2,005");
  await admin.tap("Next");
  await admin.sees("51–100 of");
  assert.equal(await page.locator("tbody tr").count(), 50);
  await inspect("many");
  await fill("Search", "person 11999");
  await shows(1, ["u11999"]);
  await visit("Audit");
  await admin.sees("1–50");
  await admin.tap("Next");
  await admin.sees(/^51–/);
  await admin.tap("Previous");
  await admin.sees("1–50");
});

test("the console marks a gateway whose certificate has expired", async () => {
  // The answer is edited. tests/e2e/test_health.py has the real alarm.
  await page.route("**/api/run", async (route) => {
    if (route.request().postDataJSON().verb !== "cluster status") return route.continue();
    const json = await (await route.fetch()).json();
    json.output[0].alarms.push({ alarm: "certificate-expired", subject: "gateway-10, gateway-2", text: "expired", severity: "critical" });
    return route.fulfill({ json });
  });
  await visit("Cluster");
  await page.locator(".machine", { hasText: "gateway-2" }).getByText("Certificate expired").waitFor();
  await admin.sees("Call the Wardpost administrator now. Devices and hospital systems");
  await page.locator(".machine", { hasText: "gateway-1" }).getByText("Connected", { exact: true }).waitFor();
  await page.unrouteAll({ behavior: "wait" });
});

test("the console says what to do when a router is down, and keeps working", async () => {
  for (const device of ["lab/bridge-1", "lab/bridge-1.stat"]) await ward.ctl("device", "add", device);
  await ward.ctl("playground", "kill", "--node", "router-1");
  await ward.ctl("playground", "kill", "--node", "gateway-2");
  await visit("Cluster");
  await page.locator(".machine", { hasText: "router-1" }).getByText("Down").waitFor();
  await admin.sees("gateway-2 is not connected");
  await page.getByRole("list", { name: "Bridges" }).getByText("Disconnected").waitFor();
  await admin.sees(/^Call the Wardpost administrator if this lasts [45] more minutes\. Paging continues/);
  await admin.sees("Check the machine and its journal");
  await admin.sees("systemctl start wardpost-router");
  await admin.sees(/^\d+ queued/);
  await eventually(async () => assert.equal(await page.getByRole("img", { name: /Shard \d: leader/ }).count(), 8));
  await inspect("down-cluster");
  await page.setViewportSize({ width: 400, height: 860 });
  await inspect("down-narrow");
  await page.setViewportSize(SCREEN.viewport);
  for (const name of ["People", "Teams", "Messages", "Report", "Audit"]) {
    await visit(name);
    if (name === "Messages") await page.getByLabel("Show").selectOption("All traced messages");
    await page.getByRole("table").waitFor();
    await inspect(`down-${name.toLowerCase()}`);
  }
});

test("the console shows no stale health when its router or its server is gone", async () => {
  await visit("Cluster");
  await ward.ctl("playground", "kill", "--node", "router-3");
  await admin.sees("Cannot connect to a router");
  await admin.sees("No connection");
  assert.equal(await page.locator(".machine").count(), 0);
  await inspect("disconnected");
  server.kill();
  await admin.sees("The console is not responding");
});
