// The self-service page behind Apache with the shipped site, and a real OpenID provider.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Phone, PIN } from "./phone.mjs";
import { SignOn } from "./sign-on.mjs";
import { eventually, Ward } from "./ward.mjs";

const ward = new Ward();
let signOn, maya, kiosk;

const devices = async (user) => (await ward.ctl("device", "list", user)).devices;
const links = async (user) => (await ward.ctl("device", "list", user)).links;
const session = async (phone) => (await phone.context.cookies(signOn.url)).find(({ name }) => name === "wardpost_sign_in");
const follow = (phone, name) => phone.page.getByRole("link", { name, exact: true }).click();

/** Checks the page's accessibility, and saves a picture of it if WP_SCREENSHOTS names a folder. */
async function inspect(phone, name) {
  await phone.audit();
  if (process.env.WP_SCREENSHOTS) await phone.page.screenshot({ path: join(process.env.WP_SCREENSHOTS, `sign-in-${name}.png`) });
}

async function signIn(phone, username, query = "") {
  await phone.page.goto(signOn.url + query);
  await signOn.logIn(phone.page, username);
}

async function finishSetUp(phone) {
  await phone.choosePin(PIN);
  await phone.button("New message").waitFor();
}

async function audited(actor, action, object) {
  const { records } = await ward.ctl("audit", "search", "--actor", `${actor}(`, "--action", action, "--object", object);
  assert.ok(records.length > 0, `no record of ${actor}: ${action} ${object}`);
}

before(async () => {
  await ward.start();
  await ward.staff(
    ["maya", "Maya Lindqvist", "Nurse", "ICU", ""],
    ["omar", "Omar Haddad", "Registrar", "Cardiology", ""],
    ["lena", "Lena Berg", "Nurse", "ICU", ""],
  );
  signOn = await SignOn.start(ward, ["maya", "omar", "lena"]);
  [maya, kiosk] = [new Phone(ward), new Phone(ward)];
  await maya.launch();
  await kiosk.launch();
});
after(() => ward.stop());

test("a nurse signs in and sets up her phone, which ends the session", async () => {
  const { enrol_url } = await (await fetch(new URL("config.json", ward.url))).json();
  assert.equal(enrol_url, signOn.url);
  await signIn(maya, "maya");
  await maya.sees("Maya Lindqvist");
  await inspect(maya, "empty");
  const cookie = await session(maya);
  await maya.tap("Set up this device");
  await finishSetUp(maya);
  assert.equal((await devices("maya")).length, 1);
  await audited("maya", "enrol", "maya");

  assert.equal(await session(maya), undefined);
  await kiosk.context.addCookies([cookie]);
  await kiosk.page.goto(signOn.url);
  await kiosk.sees("Each sign-in can be used only once");
});

// Only the full suite runs the tests below.

test("she replaces it with a new phone", async () => {
  const [old] = await devices("maya");
  await maya.close();
  maya = new Phone(ward);
  await maya.launch();
  await signIn(maya, "maya");
  await inspect(maya, "devices");
  await follow(maya, "Replace");
  await maya.sees("the old one stops working");
  await inspect(maya, "replace");
  await maya.tap("Replace it");
  await finishSetUp(maya);
  await eventually(async () => {
    const now = await devices("maya");
    assert.ok(now.length === 1 && now[0].created_ms > old.created_ms);
  });
});

test("a shared phone never continues the sign-in that its previous holder abandoned", async () => {
  await ward.ctl("policy", "set", "history_hours", "72");
  await ward.ctl("policy", "set", "shift_hours", "13");
  await signIn(kiosk, "lena");
  await kiosk.sees("Lena Berg");
  await signIn(kiosk, "omar", "?shared=1");
  await kiosk.page.getByLabel("New PIN").waitFor();
  assert.equal(await session(kiosk), undefined);
  await audited("omar", "enrol", "omar");
  assert.equal(await links("lena"), 0);

  // Without these parameters, the provider vouches for Omar again and asks nothing.
  const request = new URL(
    (await kiosk.context.request.get(`${signOn.url}shift`, { maxRedirects: 0, headers: { Accept: "text/html" } })).headers().location,
  );
  request.searchParams.delete("prompt");
  request.searchParams.set("max_age", "3600");
  await kiosk.page.goto(request.href);
  await kiosk.sees("Each sign-in can be used only once");
});

test("a leaver, a stranger and a namesake are refused", async () => {
  await signOn.admin("POST", "/v1/users/lena/suspend", { key: signOn.keys.get("lena") });
  await signIn(kiosk, "lena", "?shared=1");
  await kiosk.sees("Your Wardpost account is closed");
  await inspect(kiosk, "left");
  await audited("lena", "sign-in refused", "reason=left");

  const others = { visitor: {}, maya2: { preferred_username: "maya", name: "Maya Lindqvist" } };
  for (const [username, claims] of Object.entries(others)) {
    const key = randomUUID();
    signOn.accounts.set(username, { objectGUID: key, ...claims });
    await signIn(kiosk, username);
    await kiosk.sees("not linked to a Wardpost user");
    await audited(key, "sign-in refused", "reason=unknown");
  }
  await inspect(kiosk, "unknown");

  signOn.accounts.set("guest", { preferred_username: "maya" });
  await signIn(kiosk, "guest");
  await kiosk.sees("did not say who you are");
  assert.deepEqual([await links("maya"), await links("lena")], [0, 0]);
});

test("somebody in 200 groups can sign in", async () => {
  await ward.staff(["ines", "Ines Duarte", "Consultant", "ICU", ""]);
  await signOn.link("ines");
  signOn.accounts.get("ines").groups = Array.from({ length: 200 }, () => randomUUID());
  await signIn(kiosk, "ines");
  await kiosk.button("Set up this device").waitFor();
  await kiosk.context.clearCookies();
});

test("a cancelled sign-in says what to do", async () => {
  const response = await fetch(`${signOn.url}callback?error=access_denied&state=1`);
  assert.match(await response.text(), /Go back to the app and start again/);
});

test("a forged header is refused, with or without a sign-in", async () => {
  const now = String(Math.floor(Date.now() / 1000));
  const forged = { "X-Directory-Key": signOn.keys.get("maya"), "X-Auth-Time": now, "X-Token-Time": now };
  for (const path of ["", "shift", "style.css/../shift", "style.css/shift", "style.css?shared=1"]) {
    const response = await fetch(signOn.url + path, { headers: forged, redirect: "manual" });
    assert.ok(!(await response.text()).includes("Maya") && !response.headers.get("location")?.startsWith(ward.url), path);
  }
  await signIn(kiosk, "omar");
  await kiosk.page.setExtraHTTPHeaders(forged);
  await kiosk.tap("Set up this device");
  await kiosk.sees("The request itself claimed an identity");
  await kiosk.page.setExtraHTTPHeaders({});
  await audited("omar", "sign-in refused", "reason=forged");
  assert.equal(await links("maya"), 0);
});

test("locking a stolen phone bars its owner until the help desk lifts that, even without the device", async () => {
  await signIn(kiosk, "omar");
  await kiosk.tap("Sign out");
  await kiosk.sees("Signed out");
  const thief = await Phone.enrolled(ward, "omar");
  const { device } = (await devices("omar")).find((row) => !row.until_ms);
  await signIn(kiosk, "omar");
  await kiosk.page.getByRole("navigation", { name: device, exact: true }).getByRole("link", { name: "Lock" }).click();
  await kiosk.sees("call the help desk");
  await inspect(kiosk, "lock");
  await kiosk.tap("Lock it");
  await kiosk.sees("Device locked");
  await inspect(kiosk, "locked");
  assert.ok((await devices("omar")).find((row) => row.device === device).in_effect);
  await audited("omar", "device lock", `omar/${device}`);

  await signIn(thief, "omar");
  await thief.sees("locked as lost or stolen");
  await inspect(thief, "barred");
  assert.equal(await thief.button("Set up this device").count(), 0);
  await ward.ctl("device", "remove", `omar/${device}`);
  await signIn(thief, "omar", "?shared=1");
  await thief.sees("locked as lost or stolen");
  await audited("omar", "sign-in refused", "reason=barred");
  await thief.close();

  await ward.ctl("user", "unbar", "omar");
  await signIn(kiosk, "omar");
  await kiosk.button("Set up this device").waitFor();
});

test("messaging and unlocking do not need the provider or Apache", async () => {
  await signOn.stop();
  await maya.page.reload();
  await maya.unlock();
  const send = await ward.integration("lab");
  await send("maya", "Bed 4: potassium 4.1");
  await maya.sees("Bed 4: potassium 4.1");
  assert.deepEqual([...maya.faults, ...kiosk.faults], []);
});
