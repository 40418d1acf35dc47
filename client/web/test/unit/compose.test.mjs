// Drafts, and who gets one that is written in a conversation.
import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./load.mjs";

const app = await load("conversation/compose", "device/device");
const draft = (members) => ({ ...app.EMPTY, ...members });
const line = (...values) => app.audienceOf(...values)?.join("");

test("what is written in a conversation goes to its address, and a page says that it is new", () => {
  assert.deepEqual([app.destinationOf("@bob"), app.destinationOf("%cardio")], [{ to: "bob" }, { to: "%cardio" }]);
  assert.equal(line({ chat: "@bob" }, "routine"), undefined);
  assert.equal(line({ chat: "@bob" }, "stat"), "New STAT to bob");
  assert.equal(line({ chat: "%cardio" }, "routine"), "New page to %cardio");
});

test("a routine message to a team is a page only if it asks", () => {
  assert.deepEqual([app.destinationOf("#icu").as_page, app.destinationOf("#icu", true).as_page], [undefined, true]);
  assert.deepEqual([line({ chat: "#icu" }, "routine"), line({ chat: "#icu" }, "routine", true)], [undefined, "New page to #icu"]);
});

test("a group's routine message announces and its urgent one asks, unless the user chooses otherwise", () => {
  const team = "group-23456789bcdfgh";
  const sent = (lane, announces) => app.destinationOf(`#${team}`, app.asksOf(`#${team}`, { lane, announces }, false), lane);
  assert.deepEqual([sent("routine"), sent("routine", false)], [{ team }, { team, as_page: true }]);
  assert.deepEqual([sent("urgent"), sent("urgent", true)], [{ team }, { team, announce: true }]);
  assert.equal(line({ chat: `#${team}` }, "urgent", false), "Urgent announcement to Group");
});

test("a STAT, and an urgent message to a team, are pages whatever was chosen before", () => {
  assert.equal(app.asksOf("#group-23456789bcdfgh", { lane: "stat", announces: true }, false), undefined);
  assert.equal(app.asksOf("#icu", { lane: "urgent", announces: true }, true), undefined);
});

test("a draft of 0.4.0 keeps its text, priority and photo, and loses what that release guessed", () => {
  const old = { text: "Yes", lane: "urgent", subject: { until: 9, pagers: [], answers: 7 }, teamOnly: false, quote: 7 };
  assert.deepEqual(app.restored(old, "jpeg"), draft({ text: "Yes", lane: "urgent", pictures: ["jpeg"] }));
  assert.equal(app.restored({ text: "Yes", lane: "routine", quote: 7 }).quote, 7);
});

test("a message that was not stored returns to the field, and after a restart the app does not claim that it was not sent", () => {
  const unsent = draft({ text: "one", lane: "stat", quote: 3, pictures: ["jpeg"] });
  const after = (slug) => app.afterFailure(unsent, draft({ text: "two" }), new app.DeviceError(slug, "it failed"));
  assert.deepEqual(after("full"), { ...unsent, text: "one\ntwo", problem: "Not sent. It failed." });
  assert.match(after("closed").problem, /only if it is not shown above/);
});

test("text and photos are kept as a draft, but a quick reply is not", () => {
  const drafts = [{ text: "Bed 4" }, { pictures: ["jpeg"] }, { text: "On my way" }, { text: " " }].map(draft);
  assert.deepEqual(drafts.map(app.isWorthKeeping), [true, true, false, false]);
  assert.deepEqual(drafts.map(app.isEmpty), [false, false, false, true]);
});
