// What a doctor sees of a nurse who has signed out with his message unread.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Phone } from "./phone.mjs";
import { SharedPhone } from "./shift.mjs";
import { eventually, Ward } from "./ward.mjs";

const LENA = "Lena Berg";
const ORDER = "Bed 5 can have paracetamol";
const ward = new Ward();
let omar, shared;

/** Checks the screen's accessibility, and saves a picture of it if WP_SCREENSHOTS names a folder. */
async function inspect(name) {
  await omar.audit();
  if (process.env.WP_SCREENSHOTS) await omar.page.screenshot({ path: join(process.env.WP_SCREENSHOTS, `signed-out-${name}.png`) });
}

before(async () => {
  await ward.start();
  await ward.staff(["lena", LENA, "Nurse", "Ward 4", ""], ["omar", "Omar Haddad", "Registrar", "Cardiology", ""]);
  await ward.ctl("policy", "set", "history_hours", "72");
  await ward.ctl("policy", "set", "shift_hours", "13");
  shared = new SharedPhone(ward);
  await shared.launch(`${ward.url}?shared`);
  await shared.useCard("lena", LENA);
  omar = await Phone.enrolled(ward, "omar");
});
after(() => ward.stop());

// Only the full suite runs the tests below.

test("he is told without touching his phone, and before he writes again", async () => {
  await omar.find(LENA);
  await omar.send(ORDER);
  await omar.status(ORDER, "Delivered");
  await shared.signOut();
  await omar.status(ORDER, `Not read (${LENA} has signed out)`);
  await omar.sees("has signed out, and gets messages at the next sign-in");
  await inspect("chat");
  await omar.toList();
  await omar.row(LENA).getByText("Not read").waitFor();
  await inspect("list");
  await omar.tap("New message");
  await omar.page.getByRole("searchbox").fill("Lena");
  await omar.row(LENA).getByText("Signed out", { exact: true }).waitFor();
  await inspect("search");
  await omar.row(LENA).click();
});

test("her next sign-in makes the status true again", async () => {
  await shared.useCard("lena", LENA);
  await omar.status(ORDER, "Delivered");
  await shared.open("Omar Haddad");
  await omar.status(ORDER, "Read");
  await eventually(async () => assert.doesNotMatch(await omar.page.locator("body").innerText(), /signed out/i));
  assert.deepEqual([...omar.faults, ...shared.faults], []);
});
