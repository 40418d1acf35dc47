// What a page offers, what its row says, and where the row stands.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming, OFFSET_TO_NOON, outgoing } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("page/steps", "page/standing", "screens/sections", "text");
app.setClockOffset(OFFSET_TO_NOON);

const WAITING = { code: "waiting", text: "Waiting for you" };
const asked = (work, members) =>
  incoming({
    status: WAITING,
    work: { open: true, needs_me: true, side: "answerer", take_optional: true, actions: ["take", "cant", "forward", "finish"], ...work },
    ...members,
  });
const asking = (work, members) =>
  outgoing({
    status: WAITING,
    correctable: true,
    work: { open: true, side: "asker", actions: ["forward", "finish"], ...work },
    ...members,
  });
const shown = (page, answered = false) => app.stepsOf(page, answered).shown;

test("an answerer is offered Take until it is taken or, where Take is optional, answered", () => {
  assert.deepEqual(app.stepsOf(asked(), false), { shown: ["take", "cant", "forward"], more: ["done", "stat"] });
  assert.deepEqual(shown(asked(), true), ["done", "take", "forward"]);
  assert.deepEqual(shown(asked({ actions: ["forward", "finish"] })), ["done", "forward"]);
  assert.deepEqual(shown(asked({ take_optional: undefined }), true), ["take", "cant", "forward"]);
  assert.equal(app.needsChoice(asked({ take_optional: undefined })), true);
  assert.equal(app.needsChoice(asked()), false);
});

test("an asker's first step is Thanks for an answer, and somebody else after a Can't", () => {
  assert.deepEqual(shown(asking()), ["stat", "new", "correct"]);
  const progress = { stage: "seen" };
  assert.deepEqual(shown(asking({ progress }, { written: at(11, 58) })), ["stat", "new", "correct"]);
  assert.deepEqual(shown(asking({ progress })), ["remind", "stat", "new"]);
  assert.deepEqual(shown(asking({ can_thank: true, needs_me: true })), ["thank", "new"]);
  const declined = asking({ came_back: "declined", needs_me: true });
  assert.deepEqual(app.stepsOf(declined, false), { shown: ["choose", "stat", "new"], more: ["correct", "forward"] });
  assert.deepEqual([declined, { ...declined, lane: "stat" }].map(app.needsSomebodyElse), [true, false]);
});

test("whoever has taken over from the sender has no Done that would cancel the page", () => {
  const inherited = (work) => asked({ side: "asker", needs_me: undefined, actions: ["forward", "finish"], ...work });
  assert.ok(!Object.values(app.stepsOf(inherited(), false)).flat().includes("done"));
  assert.equal(app.mayEnd(inherited()), true);
  assert.equal(shown(inherited({ alert: "changed" }))[0], "done", "it confirms a withdrawal");
});

test("a row shows trouble before an answer, and an answer before how far the page has come", () => {
  const last_reply = incoming({ key: 2, text: "Hold warfarin", state: "new", written: at(9, 5) });
  const by = { chat: "@marta", name: "Marta" };
  const line = (page) => app.standingOf(page, []);
  assert.deepEqual(line(asking({ progress: { stage: "seen", time: at(9, 2), by } })), { who: "To Marta", what: "Seen 09:02", time: at(9) });
  assert.deepEqual(line(asking({}, { last_reply })), { reply: last_reply, time: at(9, 5) });
  assert.equal(line(asking({}, { last_reply, status: { code: "unanswered", failed: true } })).status, true);
  assert.equal(line(asked({ needs_me: undefined, not_seen: { time: at(9, 5), by } })).what, "Marta has not seen your answer");
  const follow_up = incoming({ key: 3, text: "Sorry, bed 12" });
  assert.equal(line(asked({}, { follow_up, last_reply: outgoing({ key: 4 }) })).reply, follow_up);
  assert.deepEqual([at(12), at(11, 54), at(9), at(9, 0, 1)].map(app.age), ["now", "6 min", "3 h", "Yesterday"]);
});

test("once somebody has responded, an asker chooses how a text rings, and Enter asks which", () => {
  const ways = (page, draft) => app.waysOf(page, { promises: false, simple: true, ...draft });
  assert.deepEqual(ways(asking({ starts_urgent: true })), { ways: ["quiet", "plain"] });
  const taken = asking({ chooses_manner: true });
  assert.deepEqual(ways(taken), { ways: ["quiet", "normal", "urgent"], question: "Choose below: Send, or Send urgently." });
  assert.deepEqual(ways(taken, { promises: true }), ways(taken));
  assert.ok(app.stepsOf(taken, false).more.includes("remind"));
  assert.deepEqual([ways(asked()).ways, ways(asked(), { simple: false }).ways], [["plain", "finish"], []]);
  assert.deepEqual(ways(asked(), { promises: true }).ways, ["take", "plain"]);
});

test("a text on an untracked or full page can only start a new page", () => {
  const continues_to = { chat: "@marta" };
  for (const page of [asked({ continues_to }), asking({ continues_to, chooses_manner: true, progress: { stage: "seen" } })]) {
    assert.deepEqual(app.waysOf(page, { promises: true, simple: true }), { ways: ["page"] });
    assert.equal(app.mayAnswerAndFinish(page), false);
    assert.ok(!Object.values(app.stepsOf(page, false)).flat().includes("remind"));
  }
});

test("a row keeps its status beside a crossed text, a text of an earlier heading, and any text of an untracked page", () => {
  const line = (page) => app.standingOf(page, []);
  const reply = (members) => incoming({ key: 2, text: "Give 40", state: "new", ...members });
  const crossed = { note: "Written before Alice saw: RR 8", key: 3 };
  for (const page of [
    asking({}, { last_reply: reply({ heading: { key: 1, text: "Bed 4" } }) }),
    asking({}, { last_reply: reply({ crossed }), status: { code: "unanswered", failed: true } }),
    asking({}, { last_reply: outgoing({ crossed }), lane: "stat" }),
    asking({ refused: true }, { last_reply: outgoing({ status: { code: "undelivered", failed: true } }) }),
    asking({ untracked: true, progress: { stage: "seen" } }, { last_reply: reply() }),
  ]) {
    const { reply, below, status } = line(page);
    assert.deepEqual([reply, below, status], [undefined, page.last_reply, true]);
  }
  assert.equal(line(asking({ not_seen: { time: at(9, 5) } }, { headings: [{ key: 1 }] })).status, true);
  assert.equal(line(asked({ owes_correction: true })).what, "Open the correction");
});

test("rows keep their places while pages leave or need less, but not when work arrives", () => {
  const [one, two, three] = [1, 2, 3].map((key) => asked({}, { key }));
  const keys = ({ mine, waiting }) => [mine, waiting].map((pages) => pages.map(({ key, left }) => (left ? -key : key)));
  const before = app.sectionsOf([one, two, three], [3]);
  const after = (...pages) => keys(app.withHeld(before, app.sectionsOf(pages, [])));
  const waits = (page) => ({ ...page, work: { ...page.work, needs_me: undefined } });
  assert.deepEqual(keys(before), [[1, 2], [3]]);
  assert.deepEqual(after(waits(two)), [[-1, 2], [-3]]);
  assert.deepEqual(after(two, one, waits(three)), [[1, 2], [3]]);
  assert.deepEqual(after({ ...two, unread: 1 }, one), [[2, 1], []]);
  assert.deepEqual(after(one, two, three), [[1, 2], [3]], "the list has not heard of the Done yet");
  assert.deepEqual(after(asked({}, { key: 4 }), two), [[4, 2], []]);
});
