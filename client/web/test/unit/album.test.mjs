// Photos that were sent together.
import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./load.mjs";

const { sequelsOf } = await load("conversation/album");
const { toneOf } = await load("screens/announcements");
const photo = (key, more) => ({ key, from: "ann", photo: {}, text: "", written: 5000, lane: "routine", state: "new", ...more });

test("the first photo stands for those that were sent with it, and for no others", () => {
  const all = [photo(1, { text: "Bed 4" }), photo(2), photo(3), photo(4, { from: "ben" }), photo(5, { written: 7000 })];
  assert.deepEqual(sequelsOf(all[0], all), [all[1], all[2]]);
  assert.deepEqual(sequelsOf(all[1], all), []);
});

test("forwarding a later photo does not make it the first", () => {
  for (const text of ["Bed 4", ""]) {
    const all = [photo(1, { text }), photo(2), photo(3, { work: {} })];
    assert.deepEqual(sequelsOf(all[0], all), [all[1], all[2]]);
    assert.deepEqual(sequelsOf(all[2], all), []);
  }
});

test("a page is the first even where a later photo has overtaken it", () => {
  const all = [photo(1, { page_key: 2 }), photo(2, { work: {} })];
  assert.deepEqual([sequelsOf(all[0], all), sequelsOf(all[1], all)], [[], [all[0]]]);
});

test("a page's further photos do not ring, but a later one does", () => {
  const page = photo(1, { work: {} });
  assert.equal(toneOf(photo(2), { user: "ben" }, page), undefined);
  assert.equal(toneOf(photo(3, { written: 60_000 }), { user: "ben" }, page), "routine");
});
