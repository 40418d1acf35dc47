// What the app asks of the device for a reply or a forward, and how a page that has come back rings.
import assert from "node:assert/strict";
import { test } from "node:test";

import { incoming, outgoing } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("page/passing", "conversation/compose", "screens/announcements");

const work = (members) => ({ work: { open: true, actions: ["forward"], ...members } });

test("a page that has come back needs the other side replaced, and after a late forward only the user can tell", () => {
  assert.deepEqual(app.passingsOf(outgoing(work({ side: "asker" }))), ["instead", "add"]);
  assert.deepEqual(app.passingsOf(incoming(work({ side: "answerer" }))), ["own_part"]);
  assert.equal(app.missingPartOf(outgoing(work({ side: "asker", came_back: "declined" }))), "instead");
  assert.equal(app.missingPartOf(incoming(work({ side: "answerer", came_back: "gone" }))), "for_asker");
  const late = incoming(work({ side: "answerer", came_back: "not_taken_over" }));
  assert.deepEqual([app.missingPartOf(late), app.passingsOf(late)], [undefined, ["own_part", "for_asker"]]);
});

test("a page that has come back rings once, and as routine unless it needs a call", () => {
  const tones = (members) => app.alarmsOf({ pages: [outgoing(work(members))] }).map(({ tone }) => tone);
  assert.deepEqual(tones({ came_back: "gone" }), ["routine"]);
  assert.deepEqual(tones({ came_back: "gone", alert: "call" }), ["urgent"]);
  assert.deepEqual(tones({ came_back: "declined" }), [], "the text of the Can't has rung");
});
