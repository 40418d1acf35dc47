// The order of the results in the manual's search (tools/manual/rank.js), with the site opened from disk.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";

import { chromium } from "playwright-core";

import { ROOT, WAIT_MS } from "./ward.mjs";

const SITE = `${pathToFileURL(process.env.WP_MANUAL ?? join(ROOT, "build/manual")).href}/`;
let browser, page;

/** Returns the pages that a search finds, best first and without `.html`. */
async function found(query) {
  const box = page.getByRole("textbox", { name: "Search" });
  await box.fill(query);
  await box.press("End"); // The theme searches when a key is released.
  const links = page.locator(".md-search-result__item > a");
  await links.first().waitFor();
  const urls = await links.evaluateAll((all) => all.map(({ href }) => href));
  await box.fill(""); // Otherwise the next search could see these results.
  await box.press("End");
  await links.first().waitFor({ state: "detached" });
  return urls.map((url) => url.slice(SITE.length).split(".html")[0]);
}

before(async () => {
  browser = await chromium.launch({ executablePath: "/usr/bin/chromium" });
  page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  page.setDefaultTimeout(WAIT_MS);
  await page.goto(`${SITE}index.html`);
  await page.getByRole("textbox", { name: "Search" }).click();
  await page.getByText("Type to start searching").waitFor();
});
after(() => browser.close());

// Only the full suite runs the tests below.

test("a reader's words find the guide first", async () => {
  const guides = {
    escalation: "concepts/escalation",
    "lost phone": "operator/lost-phone",
    "stolen phone": "operator/lost-phone",
    backup: "operator/backup",
    mqtt: "integrator/mqtt",
    grafana: "integrator/alertmanager",
  };
  for (const [query, guide] of Object.entries(guides)) assert.equal((await found(query))[0], guide, query);
});

test("a guide comes before the developers' page of the same name", async () => {
  for (const query of ["groups", "recall", "history"]) assert.match((await found(query))[0], /^(concepts|clinician|operator)\//, query);
});

test("what no guide has a heading for is found where it is", async () => {
  const others = { "reason codes": "reference/mqtt", cryptography: "developer/cryptography", changelog: "CHANGELOG" };
  for (const [query, other] of Object.entries(others)) assert.equal((await found(query))[0], other, query);
});
