// Where the texts of a corrected page stand, and what counts as displayed.
import assert from "node:assert/strict";
import { test } from "node:test";

import { incoming } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("page/corrections", "conversation/message", "conversation/compose", "device/api");

const [BED_4, BED_41] = [
  { key: 1, text: "Bed 4" },
  { key: 3, text: "Bed 41" },
];
const page = incoming({ text: "Bed 14", headings: [BED_4, BED_41], work: { heading: 5 } });
const text = (key, heading) => incoming({ key, heading });
const correction = (key) => incoming({ key, correction: true, heading: page.headings.find((earlier) => earlier.key === key) });

function screen(...replies) {
  const arranged = app.byHeading(page, replies);
  const above = (key) => arranged.dividers.filter(({ before }) => before === key).map(({ text }) => text);
  return [...arranged.replies.flatMap(({ key }) => [...above(key), key]), ...above(undefined)];
}

test("a text stands under the heading that its writer saw, however late it arrives", () => {
  const replies = [text(2, BED_4), correction(3), text(4, BED_41), text(6), correction(5), text(7, BED_4)];
  assert.deepEqual(screen(...replies), ["Bed 4", 2, 7, 3, 4, 5, 6]);
});

test("every earlier heading is shown, even without a text or its correction", () => {
  assert.deepEqual(screen(correction(3), correction(5)), ["Bed 4", 3, 5]);
  assert.deepEqual(screen(text(4, BED_41)), ["Bed 4", "Bed 41", 4]);
  assert.deepEqual(screen(), ["Bed 4", "Bed 41"]);
});

test("a text whose heading is not on the device stands under no other", () => {
  assert.deepEqual(screen(correction(3), correction(5), text(8, { text: "(not arrived)" })), [8, "Bed 4", 3, 5]);
});

test("a draft keeps its heading, and is outdated once the page has another", () => {
  assert.equal(app.restored({ text: "Give 40", heading: 1 }).heading, 1);
  assert.deepEqual(
    [undefined, 5, 1].map((began) => app.isCorrectedSince(page, began)),
    [false, false, true],
  );
  assert.equal(app.isCorrectedSince({ ...page, work: { heading: 3 } }, 3), true, "the newest correction has not arrived");
});

test("a corrected page has to be seen again before it is taken", () => {
  assert.notEqual(app.versionOf(page), app.versionOf({ ...page, headings: [BED_4], work: { heading: 3 } }));
});

test("a row reports the present heading and a crossed text as displayed", () => {
  assert.deepEqual(app.previewedKeysOf(incoming({ work: { heading: 1 } })), []);
  assert.deepEqual(app.previewedKeysOf({ ...page, state: "new" }), [1, 5]);
  assert.deepEqual(app.previewedKeysOf(incoming({ key: 8, state: "new", crossed: { key: 7 } })), [8, 7]);
});
