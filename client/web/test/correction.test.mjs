// What changes under a writer: a corrected heading, a text that crosses hers, and a page that takes no more texts.
// With WP_WEB_PICTURES=1, it saves its screens as build/screenshots/correction-NAME.png.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { DESKTOP, Phone } from "./phone.mjs";
import { eventually, Ward } from "./ward.mjs";

const ward = new Ward();
let ana, marta, tom;

async function check(phone, name) {
  await phone.audit();
  if (process.env.WP_WEB_PICTURES) await new Camera(phone).cramped(`correction-${name}`);
}

async function correct(text) {
  await ((await ana.button("Correct").isVisible()) ? ana.tap("Correct") : ana.menu("Correct"));
  await ana.page.getByLabel("The whole page, corrected").fill(text);
  await ana.sees("on the same page");
  await check(ana, "dialog");
  await ana.choose("Send the correction");
}

const struckOut = (phone, text) =>
  phone.page
    .locator(".timeline .text", { hasText: text })
    .evaluate((element) => getComputedStyle(element).textDecorationLine === "line-through");

before(async () => {
  await ward.start();
  await ward.staff(["ana", "Ana Reyes", "Nurse", "Ward 9", ""], ["marta", "Marta Diaz", "Resident", "Medicine", ""]);
  tom = await ward.terminal("tom");
  [ana, marta] = await Promise.all(["ana", "marta"].map((user) => Phone.enrolled(ward, user, { pin: "" })));
});
after(() => ward.stop());

test("an order that was begun before a correction stays with the old heading, on the page, in its row and in a search", async () => {
  await ana.find("Marta Diaz");
  await ana.send("Bed 4 Mr Cole: ankles swollen", "Urgent");
  await marta.openPage("Bed 4");
  await marta.tap("Take");
  await ana.status("Bed 4", "Taken by Marta Diaz");
  await marta.field.fill("Give 40");
  await correct("Bed 14 Mr Cole: ankles swollen");
  await ana.toList();
  await marta.sees("Corrected after you began");
  await check(marta, "writing");
  await marta.tap("Send");
  await ana.pageRow("Give 40").locator("s", { hasText: "Bed 4 Mr Cole" }).waitFor();
  await check(ana, "row");
  await ana.openPage("Bed 14");
  await marta.send("Weigh him");
  await ana.shows(["Bed 14 Mr Cole: ankles swollen", "Give 40", "Bed 14 Mr Cole: ankles swollen", "Weigh him"]);
  assert.deepEqual([await struckOut(ana, "Bed 4 Mr Cole"), await struckOut(ana, "Give 40")], [true, false]);
  await ana.message("Give 40").locator("s", { hasText: "Bed 4 Mr Cole" }).waitFor(); // Its heading can be scrolled out of view.
  await check(ana, "page");
  await ana.toList();
  await ana.tap("Search");
  await ana.page.getByRole("searchbox").fill("give");
  await ana.pageRow("Give 40").locator("s", { hasText: "Bed 4 Mr Cole" }).waitFor();
  await check(ana, "search");
});

// Only the full suite runs the tests below.

test("a writer can move her draft to the corrected heading", async () => {
  await marta.field.fill("Then 20 daily");
  await ana.openPage("Bed 14");
  await correct("Bed 15 Mr Cole: ankles swollen");
  await marta.tap("Use the new text");
  await marta.tap("Send");
  await eventually(async () => assert.deepEqual((await ana.texts()).slice(-2), ["Bed 15 Mr Cole: ankles swollen", "Then 20 daily"]));
  assert.equal(await struckOut(ana, "Bed 14 Mr Cole"), true);
  await check(ana, "twice");
});

test("the correction of a taken STAT has a red banner until its taker opens it", async () => {
  await ana.find("Marta Diaz");
  await ana.send("Ward 3 bed 2: not breathing", "STAT");
  await marta.toList();
  await marta.tap("Take");
  await ana.status("Ward 3", "Taken by Marta Diaz");
  await marta.toList();
  await correct("Ward 9 bed 2: not breathing");
  await ana.toList();
  await ana.pageRow("Ward 9").getByText("Marta Diaz has not seen the correction").waitFor();
  await ana.openPage("Ward 9");
  const banner = marta.page.locator(".banner.stat", { hasText: /Corrected STAT.*Ward 9/ });
  await banner.waitFor();
  await check(marta, "stat");
  await marta.tap("Open");
  await ana.status("Ward 9", "Taken by Marta Diaz");
  await marta.toList();
  await banner.waitFor({ state: "detached" });
});

test("once a page is taken, Enter asks how to send, and only Send urgently has a deadline", async () => {
  const gil = await Phone.enrolled(ward, "gil", { pin: "", options: DESKTOP });
  await gil.find("Marta Diaz");
  await gil.send("Bed 6: pale", "Urgent");
  await marta.openPage("Bed 6");
  await marta.tap("Take");
  await marta.toList();
  await gil.status("Bed 6", "Taken by Marta Diaz");
  await ward.ctl("policy", "set", "urgent_deadline_s", "3");
  await gil.field.fill("BP now 70");
  await gil.field.press("Enter");
  await gil.sees("Choose below: Send, or Send urgently.");
  await gil.shows(["Bed 6: pale"]);
  await gil.tap("Send urgently");
  await gil.status("Bed 6", ": call");
  await ward.ctl("policy", "set", "urgent_deadline_s", "600");
  await gil.close();
  await ana.field.fill("Running now");
  await check(ana, "manner");
  await ana.tap("Send");
  await ana.status("Running now", /Delivered|Read/);
});

test("a text that crossed another says so, and the row shows both", async () => {
  await ana.find("tom");
  await ana.send("Bed 8: in pain", "Urgent");
  const { id } = await eventually(async () => (await tom.history("ana")).at(0) ?? assert.fail("the page has not arrived"));
  await tom.wardpost("ack", id);
  await ana.status("Bed 8", "Taken by tom");
  await ana.send("RR 8, pinpoint pupils", undefined, "Send urgently");
  await ana.status("RR 8", "Delivered");
  await ana.toList();
  await tom.wardpost("send", "--reply-to", id, "Oxycodone 5 mg");
  const note = "Written before tom saw: RR 8, pinpoint pupils";
  await ana.pageRow("Oxycodone 5 mg").getByText(note).waitFor();
  await check(ana, "crossed-row");
  await ana.openPage("Bed 8");
  await ana.message("Oxycodone 5 mg").getByText(note).waitFor();
  await check(ana, "crossed");
});

test("after a restore, a reply starts a new page, a refused text can become one, and an unanswered page is sent again", async () => {
  await ward.ctl("backup", "create", join(ward.folder, "backup"));
  await ana.find("Marta Diaz");
  await ana.send("Bed 1: fever", "Urgent");
  await marta.openPage("Bed 1:");
  await marta.tap("Take");
  await ana.status("Bed 1:", "Taken by Marta Diaz");
  await ana.find("Marta Diaz");
  await ana.send("Bed 7: fall", "Urgent");
  await marta.sees("unread elsewhere");
  await ward.ctl("playground", "kill", "--node", "router-1");
  rmSync(join(ward.cluster, "router-1/data"), { recursive: true });
  await marta.send("Take cultures");
  await ward.ctl("backup", "restore", join(ward.folder, "backup"));
  await ward.ctl("device", "release", "--all");
  await marta.status("Take cultures", "Not delivered");
  await check(marta, "refused");
  await marta.tap("Send as a new page");
  await marta.page.locator(".page-head", { hasText: "Take cultures" }).waitFor();
  await marta.toList();
  await marta.pageRow("Sent again: first sent").waitFor();
  await check(marta, "again");

  await ana.openPage("Taken by Marta Diaz (No longer tracked)");
  await ana.field.fill("Now rigors");
  await ana.sees("This page is no longer tracked. New urgent page to Marta Diaz");
  await check(ana, "untracked");
  await ana.tap("Send as a new page");
  await ana.page.locator(".page-head", { hasText: "Now rigors" }).waitFor();
  await marta.openPage("Now rigors");
});
