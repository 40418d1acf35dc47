// What the app asks of the device for a reply or a forward, and how a page that has come back rings.
import assert from "node:assert/strict";
import { test } from "node:test";

import { incoming, outgoing } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("page/passing", "conversation/compose", "screens/announcements");

const work = (members) => ({ work: { open: true, actions: ["forward"], ...members } });

test("a reply states its manner only from feature level 6", () => {
  assert.deepEqual(app.replyDestination(outgoing(work({ side: "asker" })), false), { page: 1, manner: "auto" });
  assert.deepEqual(app.replyDestination(outgoing(work({ side: "asker" })), true), { page: 1, manner: "quiet" });
  assert.deepEqual(app.replyDestination(outgoing(work()), false), { page: 1, quiet: false });
});

test("Forward first offers to replace whoever has sent the page back", () => {
  assert.deepEqual(app.passingsOf(outgoing(work({ side: "asker" }))), ["add", "instead"]);
  assert.deepEqual(app.passingsOf(outgoing(work({ side: "asker", came_back: "declined" }))), ["instead", "add"]);
  assert.deepEqual(app.passingsOf(incoming(work({ side: "asker", came_back: "gone" }))), ["instead", "own_part"]);
  assert.deepEqual(app.passingsOf(incoming(work({ side: "answerer" }))), ["own_part"]);
  assert.deepEqual(app.passingsOf(incoming(work({ side: "answerer", came_back: "gone" }))), ["for_asker"]);
});

test("a page that has come back rings once, and as routine unless it needs a call", () => {
  const tones = (members) => app.alarmsOf({ pages: [outgoing(work(members))] }).map(({ tone }) => tone);
  assert.deepEqual(tones({ came_back: "gone" }), ["routine"]);
  assert.deepEqual(tones({ came_back: "gone", alert: "call" }), ["urgent"]);
  assert.deepEqual(tones({ came_back: "declined" }), [], "the text of the Can't has rung");
});
