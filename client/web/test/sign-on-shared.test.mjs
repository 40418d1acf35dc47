// What a sign-in leaves behind on a shared phone, and what the phone says when signing in cannot work.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Phone } from "./phone.mjs";
import { SignOn } from "./sign-on.mjs";
import { eventually, Ward } from "./ward.mjs";

const ward = new Ward();
let signOn, phone;

const links = async () => (await ward.ctl("device", "list", "maya")).links;

/** Signs Maya in as far as the PIN, and returns her link as the browser's history has it. */
async function signIn() {
  const redirect = phone.page.waitForResponse((response) => response.url() === `${signOn.url}open`);
  await phone.tap("Sign in");
  await signOn.logIn(phone.page, "maya");
  await phone.sees("You are signing in as");
  assert.equal(await links(), 1);
  return (await redirect).headers().location;
}

before(async () => {
  await ward.start();
  await ward.staff(["maya", "Maya Lindqvist", "Nurse", "ICU", "icu"], ["lena", "Lena Berg", "Nurse", "ICU", "icu"]);
  signOn = await SignOn.start(ward, ["maya"], { endsSession: true });
  await ward.ctl("policy", "set", "history_hours", "72");
  await ward.ctl("policy", "set", "shift_hours", "13");
  phone = new Phone(ward);
  await phone.launch();
  await phone.page.goto(`${ward.url}?shared`);
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("Cancel voids the link, so the browser's history is worthless", async () => {
  const link = await signIn();
  await phone.tap("Cancel");
  await eventually(async () => assert.equal(await links(), 0));
  await phone.page.goto(link);
  await phone.page.getByLabel("New PIN").waitFor();
  await phone.choosePin("482913");
  await phone.sees("expired");
  assert.deepEqual((await ward.ctl("device", "list", "maya")).devices, []);
});

test("so does closing the app, when it next opens", async () => {
  await signIn();
  await phone.page.reload();
  await eventually(async () => assert.equal(await links(), 0));
});

test("the provider has forgotten her, and no cookie has her link", async () => {
  const request = new URL(
    (await phone.context.request.get(`${signOn.url}shift`, { maxRedirects: 0, headers: { Accept: "text/html" } })).headers().location,
  );
  request.searchParams.delete("prompt");
  request.searchParams.set("max_age", "3600");
  await phone.page.goto(request.href);
  await phone.page.getByLabel("Username").waitFor();
  await phone.page.goto(`${signOn.url}open`);
  await phone.sees("Each sign-in can be used only once");
});

test("a code that the provider does not accept ends on our own page", async () => {
  await phone.page.goto(`${signOn.url}?shared=1`);
  const { headers } = await phone.context.request
    .get(`${signOn.url}shift`, { maxRedirects: 0, headers: { Accept: "text/html" } })
    .then((response) => ({ headers: response.headers() }));
  const state = new URL(headers.location).searchParams.get("state");
  const response = await phone.page.goto(`${signOn.url}callback?code=wrong&state=${encodeURIComponent(state)}`);
  assert.ok(response.status() >= 400);
  await phone.sees("Signing in did not work");
});

test("while the provider is down, the app says whom to call, and the ward's cards work", async () => {
  signOn.stopProvider();
  await phone.page.goto(ward.url);
  await phone.tap("Sign in");
  await phone.sees("call the help desk for a card");
  await phone.audit();
  if (process.env.WP_SCREENSHOTS) await phone.page.screenshot({ path: join(process.env.WP_SCREENSHOTS, "sign-in-outage.png") });

  await signOn.stop();
  await phone.page.reload();
  await phone.tap("Sign in");
  await phone.sees("call the help desk for a card");

  const { cards } = await ward.ctl("user", "cards", "#icu", "--shift");
  assert.deepEqual(cards.map(({ user }) => user).sort(), ["lena", "maya"]);
  await phone.page.goto(cards[0].web_link);
  await phone.choosePin("482913");
  await phone.button("Sign out").waitFor();
});
