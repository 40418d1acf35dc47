// Photos, and what is left on disk.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { Camera } from "./camera.mjs";
import { ecgPhoto, linesIn, MM_PER_WIDTH } from "./ecg.mjs";
import { CRAMPED, Phone, PHONE } from "./phone.mjs";
import { eventually, filesWith, Ward } from "./ward.mjs";

const CANARY = "canary-7f3a-biopsy";
const PLACE = "GPS-51.4991N-0.1187W";
const ward = new Ward();
let ann, ben, cy, saved;

const picture = (phone, name) => process.env.WP_WEB_PICTURES && new Camera(phone).single(`photo-${name}`);

/** A 12-megapixel JPEG with noise, red on the left, whose Exif block has a place and turns it a quarter clockwise. */
async function cameraFile(page) {
  const url = await page.evaluate(() => {
    const noise = Object.assign(document.createElement("canvas"), { width: 1000, height: 750 });
    const pixels = new ImageData(
      Uint8ClampedArray.from({ length: 3_000_000 }, (_, at) => (at % 4 === 3 ? 255 : Math.random() * 255)),
      1000,
    );
    noise.getContext("2d").putImageData(pixels, 0, 0);
    const canvas = Object.assign(document.createElement("canvas"), { width: 4000, height: 3000 });
    const context = Object.assign(canvas.getContext("2d"), { fillStyle: "red" });
    context.drawImage(noise, 0, 0, 4000, 3000);
    context.fillRect(0, 0, 800, 3000);
    return canvas.toDataURL("image/jpeg", 0.8);
  });
  const jpeg = Buffer.from(url.split(",")[1], "base64");
  const orientation = Buffer.from("4d4d002a00000008" + "0001" + "011200030000000100060000" + "00000000", "hex");
  const exif = Buffer.concat([Buffer.from("Exif\0\0"), orientation, Buffer.from(PLACE)]);
  return Buffer.concat([jpeg.subarray(0, 2), Buffer.from([0xff, 0xe1, 0, exif.length + 2]), exif, jpeg.subarray(2)]);
}

async function sendPhoto(file, caption) {
  await ann.attach(file);
  await ann.page.getByRole("img", { name: "Photo to send" }).waitFor();
  await ann.send(caption);
}

before(async () => {
  await ward.start();
  await ward.staff(["ann", "Ann", "", "", "icu"], ["ben", "Ben", "", "", "icu"], ["cy", "Cy", "", "", "icu"]);
  ann = await Phone.enrolled(ward, "ann");
  ben = await Phone.enrolled(ward, "ben");
  cy = await ward.terminal("cy");
});
after(() => ward.stop());

test("a photo arrives upright, small and without metadata, in a browser and a terminal", async () => {
  const file = await cameraFile(ann.page);
  assert.ok(file.length > 2_000_000);
  await ann.find("#icu");
  await sendPhoto(file, CANARY);
  await ben.open("#icu");
  await ben.page.locator(".photo").click();
  const shown = ben.page.getByRole("dialog").getByRole("img", { name: "Photo from Ann" });
  await eventually(async () => {
    const look = (canvas) => [canvas.width / canvas.height, ...canvas.getContext("2d").getImageData(canvas.width / 2, 20, 1, 1).data];
    const [shape, red, green] = await shown.evaluate(look);
    assert.ok(shape === 0.75 && red > 240 && green < 15);
  });
  await ben.audit();
  await ben.tap("Close");
  await ben.layout(CRAMPED.large);
  const cutOff = await ben
    .message(CANARY)
    .locator(".bubble")
    .evaluate((bubble) => bubble.scrollWidth - bubble.clientWidth);
  assert.equal(cutOff, 0);
  await ben.layout(PHONE);

  const { key } = await eventually(async () => (await cy.history("#icu"))[0] ?? assert.fail("no message"));
  await cy.wardpost("photo", String(key), join(ward.folder, "saved.jpg"));
  saved = readFileSync(join(ward.folder, "saved.jpg"));
  assert.ok(saved.length > 20_000 && saved.length <= 300_000, `${saved.length} bytes`);
  assert.ok(!saved.includes("Exif") && !saved.includes(PLACE));
});

// Only the full suite runs the tests below.

test("a broken or oversized picture gets a clear message and keeps the caption", async () => {
  await ann.field.fill("my caption");
  const huge = Buffer.from(saved);
  huge.write("7fff7fff", huge.indexOf(Buffer.from("ffc00011", "hex")) + 5, "hex");
  const long = join(ward.folder, "long.jpg");
  writeFileSync(long, Buffer.alloc(41_000_000));
  for (const [file, message] of [
    [Buffer.from("not a picture"), /not a picture that this browser can open/],
    [long, /too large. The limit is 40 MB/],
    [Buffer.alloc(0), /not a picture that this browser can open/],
    [huge, /too large|not a picture/],
  ]) {
    await ann.attach(file);
    await ann.page.getByRole("alert").getByText(message).waitFor();
    assert.equal(await ann.field.inputValue(), "my caption");
  }
  await ann.audit();
});

test("an ECG's small squares can be counted after a double tap, and a pinch zooms further", async () => {
  const file = join(ward.folder, "ecg.jpg");
  writeFileSync(file, await ecgPhoto(ann.page));
  await sendPhoto(file, "ECG of bed 4");
  await ben.message("ECG of bed 4").locator(".photo").click();
  const canvas = ben.page.locator("dialog canvas[data-drawn]");
  const width = async () => Math.round((await canvas.boundingBox()).width);
  assert.deepEqual(await ben.page.getByRole("dialog").boundingBox(), { x: 0, y: 0, ...PHONE.viewport });
  await picture(ben, "whole");

  // The touches carry their own times, so that a busy machine does not stretch a double tap.
  const devtools = await ben.context.newCDPSession(ben.page);
  let timestamp = Date.now() / 1000;
  async function gesture(...steps) {
    timestamp += 1;
    for (const [type, ...xs] of steps) {
      const touchPoints = xs.map((x, id) => ({ id, x, y: 390 }));
      await devtools.send("Input.dispatchTouchEvent", { type: `touch${type}`, touchPoints, timestamp: (timestamp += 0.05) });
    }
  }
  const doubleTap = () => gesture(["Start", 180], ["End"], ["Start", 180], ["End"]);
  const pixels = 1600;
  await doubleTap();
  await eventually(async () => assert.equal(await width(), pixels));
  await eventually(async () => assert.equal(await canvas.getAttribute("width"), String(pixels)));
  await picture(ben, "zoomed");
  const lines = await linesIn(ben.page, { x: 10, y: 265, width: Math.round((50 * pixels) / MM_PER_WIDTH), height: 12 });
  assert.ok(Math.abs(lines - 50) <= 1, `${lines} lines in 50 mm`);
  await gesture(["Start", 130, 230], ["Move", 100, 260], ["Move", 80, 280], ["End"]);
  await eventually(async () => assert.equal(await width(), 2 * pixels));
  await gesture(["Start", 50], ["Move", 150], ["Move", 300], ["End"]);
  await doubleTap();
  await eventually(async () => assert.equal(await width(), PHONE.viewport.width));
  assert.equal(await ben.page.locator(".composer .quotation").count(), 0, "dragging the photo is no reply");
});

test("the browser's Back closes a photo, and stays in its chat", async () => {
  await ben.page.goBack();
  await ben.page.getByRole("dialog").waitFor({ state: "detached" });
  await ben.message("ECG of bed 4").locator(".photo").click();
  await ben.page.locator("dialog canvas[data-drawn]").waitFor();
});

test("chosen, pasted and dropped photos outlast a restart, make one STAT, and are recalled together", async () => {
  const buffer = await ann.page.screenshot();
  const files = (length) => Array.from({ length }, (_, at) => ({ name: `${at}.png`, mimeType: "image/png", buffer }));
  const attached = (count) =>
    eventually(async () => assert.equal(await ann.page.getByRole("img", { name: "Photo to send" }).count(), count));
  await ann.find("Ben");
  await ann.attach(files(7));
  await ann.sees("You can send up to 6 photos at once");
  await ann.attach(files(2));
  await ann.field.evaluate(
    (field, bytes) => {
      const data = () => {
        const transfer = new DataTransfer();
        transfer.items.add(new File([Uint8Array.from(bytes)], "screen.png", { type: "image/png" }));
        return transfer;
      };
      field.dispatchEvent(new ClipboardEvent("paste", { clipboardData: data(), bubbles: true }));
      document.querySelector(".timeline").dispatchEvent(new DragEvent("drop", { dataTransfer: data(), bubbles: true }));
    },
    [...buffer],
  );
  await attached(4);
  await picture(ann, "several");
  await ann.button("Remove photo").first().click();
  // The device answers in order, so the draft is stored once a later request has its answer.
  await ann.page.evaluate(() => ["pagehide", "pageshow"].forEach((type) => dispatchEvent(new Event(type))));
  await ann.open("#icu");
  await ann.page.reload();
  await ann.unlock();
  await ann.row("Ben").press("Enter");
  await attached(3);
  await ann.send("Bed 9 rash", "STAT");
  await ben.page.getByRole("dialog").waitFor({ state: "detached" }); // The open photo makes way.
  await ben.lists(["Photo: Bed 9 rash"]);
  await ben.openPage("Bed 9 rash");
  await eventually(async () => assert.equal(await ben.page.locator(".page .photo").count(), 3));
  await ann.menu("Recall");
  await ann.choose("Recall the STAT");
  await eventually(async () => assert.equal(await ben.page.locator(".page .message.recalled").count(), 2));
  assert.equal(await ben.page.locator(".photo").count(), 0);
});

test("the canary text and photo are in no file of a browser's profile or of the cluster", async () => {
  await ann.open("#icu");
  await ann.field.fill(`${CANARY} as a draft`);
  await ann.page.getByText("Draft", { exact: true }).waitFor({ state: "attached" });
  for (const phone of [ann, ben]) await phone.close();
  await ward.ctl("playground", "down");
  const middle = saved.subarray(9000, 9048); // Aligned, so that its base64 is a part of the photo's.
  const needles = [CANARY, middle.toString("base64")].flatMap((text) => [Buffer.from(text), Buffer.from(text, "utf16le")]);
  assert.deepEqual(filesWith(ward.folder, [middle]).found, [join(ward.folder, "saved.jpg")]);
  for (const folder of [ann.profile, ben.profile, ward.cluster]) {
    const { found, searched } = filesWith(folder, needles);
    assert.ok(searched > 10);
    assert.deepEqual(found, []);
  }
  assert.notDeepEqual(
    filesWith(ben.profile, ["SQLite format 3"]).found.filter((path) => path.includes("File System")),
    [],
  );
});
