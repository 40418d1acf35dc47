// Photos that were sent together.
import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./load.mjs";

const { fitOnPage, newestThatFit, sequelsOf } = await load("conversation/album");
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

test("a new page takes as many of the newest photos as fit", () => {
  const kept = newestThatFit([..."ABCDE"].map((letter) => letter.repeat(400_000)));
  assert.equal(kept.map(([letter]) => letter).join(""), "BCDE");
  assert.deepEqual(newestThatFit([]), []);
});

test("a page's further photos do not ring, but a later one does", () => {
  const page = photo(1, { work: {} });
  assert.equal(toneOf(photo(2), { user: "ben" }, page), undefined);
  assert.equal(toneOf(photo(3, { written: 60_000 }), { user: "ben" }, page), "routine");
});

test("three of the largest photos fit among a page's replies, and four do not", () => {
  const largest = (count) => Array(count).fill("A".repeat(400_000));
  assert.deepEqual([fitOnPage(largest(3)), fitOnPage(largest(4))], [true, false]);
});
