// The size of the first load, the time to open the app with 100 and with 10,000 stored messages, and the time of a search.
// Release 0.4.0's app is measured in the same rounds.
import { readFileSync, realpathSync, statSync } from "node:fs";
import { extname, join } from "node:path";

import { Phone } from "./phone.mjs";
import { ROOT, Ward } from "./ward.mjs";

const BYTES_MAX = 700_000;
const RATIO_MAX = 2;
const GROWTH_MAX = 1.15;
const SEARCH_MS_MAX = 300;
const ROUNDS = 9;
const OLDEST = "Quill, Tess: potassium 6.8";
const SENDERS = 20;

/** Every file that the service worker stores, as the gateway sends it. */
function firstLoad(folder) {
  const names = readFileSync(join(folder, "SHA256SUMS"), "utf8").match(/(?<= )(?!help)\S+$/gm);
  return names.reduce((sum, name) => sum + statSync(join(folder, extname(name) === ".png" ? name : `${name}.gz`)).size, 0);
}

/** Without a PIN, whose constant hashing time would hide the store's. Every message is unread, which is the slower case. */
async function filled(ward, senders, user, count) {
  const phone = await Phone.enrolled(ward, user, { pin: "" });
  await senders[0](user, OLDEST);
  for (const publish of senders)
    await publish(
      user,
      Array.from({ length: count / SENDERS }, (_, index) => `Bed ${index}: result is ready, please review`),
    );
  await phone.page.waitForFunction((title) => document.title === title, `(${count + 1}) Wardpost`, { timeout: 300_000 });
  await phone.installed();
  await phone.close();
  return phone;
}

/** Runs in the page: from the input until the oldest message is listed, for which every message has to be read. */
function timedSearch(field, wanted) {
  const began = performance.now();
  field.value = "tess quill";
  field.dispatchEvent(new Event("input", { bubbles: true }));
  return new Promise((resolve) => {
    const look = () => document.body.textContent.includes(wanted) && resolve(performance.now() - began);
    new MutationObserver(look).observe(document.body, { childList: true, subtree: true });
  });
}

/** Opening lasts from navigation in a new browser process until the list is on screen. */
async function measure({ phone, openings, searches }) {
  await phone.launch();
  openings.push(await (await phone.page.waitForFunction(() => document.querySelector(".row") && performance.now())).jsonValue());
  if (searches) {
    await phone.tap("Search");
    await phone.searched();
    await phone.page.waitForTimeout(1000); // As long as a person needs to start typing.
    searches.push(await phone.page.getByRole("searchbox").evaluate(timedSearch, OLDEST));
  }
  await phone.close();
}

function median(name, times) {
  const sorted = times.map(Math.round).sort((one, other) => one - other);
  console.log(`${name}: median ${sorted[ROUNDS >> 1]} ms (${sorted[0]} to ${sorted.at(-1)})`);
  return sorted[ROUNDS >> 1];
}

function judge(name, value, most) {
  console.log(`${name}: ${Number(value.toFixed(2))} (target: at most ${most})`);
  if (value > most) process.exitCode = 1;
}

async function casesOf(ward, counts) {
  await ward.start();
  const [senders, cases] = [[], []];
  for (let number = 0; number < SENDERS; number++) senders.push(await ward.integration(`system${number}`));
  for (const count of counts) cases.push({ phone: await filled(ward, senders, `has${count}`, count), openings: [] });
  return cases;
}

const ward = new Ward();
const released = Object.assign(new Ward(), {
  bin: join(ROOT, "build/released-0.4.0/bin"),
  web: realpathSync(join(ROOT, "build/released-0.4.0-web")),
});
try {
  const [few, many] = await casesOf(ward, [100, 10_000]);
  const [old] = await casesOf(released, [10_000]);
  many.searches = [];
  for (let round = 0; round < ROUNDS; round++) for (const each of [few, many, old]) await measure(each);

  const opening = median("opening with 10,000 messages", many.openings);
  judge("against 100 messages", opening / median("opening with 100 messages", few.openings), RATIO_MAX);
  judge("against 0.4.0", opening / median("opening 0.4.0 with 10,000 messages", old.openings), 1);
  judge("search in ms", median("searching 10,000 messages", many.searches), SEARCH_MS_MAX);
  judge("first load in compressed bytes", firstLoad(ward.app), BYTES_MAX);
  judge("against 0.4.0", firstLoad(ward.app) / firstLoad(released.app), GROWTH_MAX);
} finally {
  await ward.stop();
  await released.stop();
}
