// The size of the first load, and the time to open the app with 100 and with 10,000 stored messages.
import { readFileSync, statSync } from "node:fs";
import { extname, join } from "node:path";

import { Phone } from "./phone.mjs";
import { Ward } from "./ward.mjs";

const BYTES_MAX = 700_000;
const RATIO_MAX = 2;
const ROUNDS = 7;
const SENDERS = 20;

/** Every file that the service worker stores, as the gateway sends it. */
function firstLoad(folder) {
  const names = readFileSync(join(folder, "SHA256SUMS"), "utf8").match(/\S+$/gm);
  return names.reduce((sum, name) => sum + statSync(join(folder, extname(name) === ".png" ? name : `${name}.gz`)).size, 0);
}

/** Without a PIN, whose constant hashing time would hide the store's. Every message is unread, which is the slower case. */
async function filled(ward, senders, user, count) {
  const phone = await Phone.enrolled(ward, user, { pin: "" });
  for (const publish of senders)
    await publish(
      user,
      Array.from({ length: count / SENDERS }, (_, index) => `Bed ${index}: result is ready, please review`),
    );
  await phone.page.waitForFunction((title) => document.title === title, `(${count}) Wardpost`, { timeout: 300_000 });
  await phone.installed();
  await phone.close();
  return phone;
}

/** From navigation in a new browser process until the list is on screen. */
async function opening(phone) {
  await phone.launch();
  const shown = await phone.page.waitForFunction(() => document.querySelector(".row") && performance.now());
  const milliseconds = await shown.jsonValue();
  await phone.close();
  return milliseconds;
}

const ward = new Ward();
try {
  await ward.start();
  const senders = [];
  for (let number = 0; number < SENDERS; number++) senders.push(await ward.integration(`system${number}`));
  const cases = [];
  for (const count of [100, 10_000]) cases.push({ count, phone: await filled(ward, senders, `has${count}`, count), times: [] });
  for (let round = 0; round < ROUNDS; round++) for (const { phone, times } of cases) times.push(await opening(phone));

  const [few, many] = cases.map(({ count, times }) => {
    const sorted = times.map(Math.round).sort((one, other) => one - other);
    console.log(`opening with ${count} messages: median ${sorted[ROUNDS >> 1]} ms (${sorted[0]} to ${sorted.at(-1)})`);
    return sorted[ROUNDS >> 1];
  });
  const bytes = firstLoad(ward.app);
  console.log(`ratio: ${(many / few).toFixed(2)} (target: at most ${RATIO_MAX})`);
  console.log(`first load: ${bytes} bytes compressed (target: at most ${BYTES_MAX})`);
  process.exitCode = Number(many / few > RATIO_MAX || bytes > BYTES_MAX);
} finally {
  await ward.stop();
}
