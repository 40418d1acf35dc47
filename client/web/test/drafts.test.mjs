// What the page asks the store to do with drafts. It needs no browser.
import assert from "node:assert/strict";
import { join } from "node:path";
import { beforeEach, test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";

import { build } from "esbuild";

import { ROOT } from "./ward.mjs";

const session = (bundler) => bundler.onLoad({ filter: /src\/session\.ts$/ }, () => ({ contents: "export const ask = globalThis.ask;" }));
const { outputFiles } = await build({
  entryPoints: [join(ROOT, "client/web/src/conversation/drafts.ts")],
  bundle: true,
  format: "esm",
  write: false,
  plugins: [{ name: "session", setup: session }],
});

const asked = [];
let full;
const page = Object.assign(new EventTarget(), { hidden: true });
Object.assign(globalThis, {
  document: page,
  addEventListener: () => undefined,
  async ask(_name, { chat, draft }) {
    asked.push([chat, draft?.text]);
    if (full) throw new Error("no-space");
  },
});
const drafts = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);

async function type(chat, text) {
  drafts.changeDraft(chat, { text });
  drafts.saveDrafts();
  await settle();
}

beforeEach(() => {
  drafts.forgetDrafts();
  asked.length = 0;
  full = false;
});

test("a refused draft is tried again only when the page is hidden", async () => {
  full = true;
  await type("@bob", "one");
  full = false;
  await type("@bob", "one two");
  await type("@cem", "other");
  assert.deepEqual(asked.splice(0), [
    ["@bob", "one"],
    ["@cem", "other"],
  ]);
  assert.ok(drafts.hasUnsavedDrafts());
  page.dispatchEvent(new Event("visibilitychange"));
  await settle();
  assert.deepEqual(asked, [["@bob", "one two"]]);
  assert.ok(!drafts.hasUnsavedDrafts());
});

test("a refused draft that is cleared is deleted, also at the second attempt", async () => {
  full = true;
  await type("@bob", "one");
  await type("@bob", "");
  full = false;
  page.dispatchEvent(new Event("visibilitychange"));
  assert.deepEqual(asked, [
    ["@bob", "one"],
    ["@bob", undefined],
    ["@bob", undefined],
  ]);
});

test("the page neither deletes nor saves again a draft that is being sent", async () => {
  await type("@bob", "one");
  drafts.changeDraft("@bob", drafts.EMPTY);
  drafts.releaseDraft("@bob");
  drafts.saveDrafts();
  assert.deepEqual(asked, [["@bob", "one"]]);
});
