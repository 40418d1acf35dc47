// What a conversation shows and offers: each message, the heading of a page, and their order.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming, OFFSET_TO_NOON, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("conversation/message", "conversation/entries", "page/heading", "text");
app.setClockOffset(OFFSET_TO_NOON);

function timeline(messages, firstUnread = 0) {
  const entries = app.entriesOf(messages, firstUnread);
  return entries.flatMap(({ day, firstNew, message }) => [day, firstNew && "New", message.text]).filter(Boolean);
}

test("dividers mark each day and the first unread message", () => {
  const messages = [
    incoming({ key: 1, text: "a", written: at(23, 59, 1) }),
    incoming({ key: 2, text: "b" }),
    incoming({ key: 3, text: "c" }),
  ];
  assert.deepEqual(timeline(messages, 3), ["Yesterday", "a", "Today", "b", "New", "c"]);
  assert.deepEqual(timeline(messages, 1), ["Yesterday", "a", "Today", "b", "c"]);
  assert.deepEqual(
    app.entriesOf([...messages, outgoing({ key: 4 })], 0).map(({ follows }) => follows),
    [false, false, true, false],
  );
});

test("a notice says whose page reached nobody, and for whom it was", () => {
  const service = { kind: "unreached", sender: { chat: "@lab" }, to: { chat: "#icu" }, time: at(9, 30) };
  assert.match(app.textOf(incoming({ service })), /^A page from lab to #icu \(09:30\) reached nobody/);
  assert.match(app.textOf(incoming({ service: { ...service, to: undefined } })), /to an unknown recipient/);
  const flood = { kind: "flood", sender: { chat: "@lab", name: "Laboratory" } };
  assert.match(
    app.textOf(incoming({ text: "12 pages from lab", service: flood })),
    /^12 pages from Laboratory, up to 09:00, could not be delivered.*A retry may have arrived/,
  );
});

test("a notice says that a STAT has not reached its recipient", () => {
  const cover = { sender: { chat: "@lab" }, to: { chat: "@otto" }, time: at(9, 30) };
  assert.match(app.textOf(stat({ cover, unreached: true })), /^otto has not got a STAT from lab \(09:30\)/);
  assert.match(app.textOf(stat({ cover })), /^otto has not taken/);
});

test("a quotation says what is wrong with its message, repeats no outdated text and cuts no word", () => {
  const shown = (members) => Object.values(app.quotationOf({ from: "bob", key: 1, text: "Give 10 mg", ...members })).filter(Boolean);
  assert.deepEqual(shown({}), ["bob", "Give 10 mg"]);
  assert.deepEqual(shown({ key: undefined }), ["bob", "This message is not on this device"]);
  assert.deepEqual(shown({ recalled: true, mine: true }), ["You", "This message was recalled"]);
  assert.deepEqual(shown({ withdrawn: true }), ["bob", "This message was corrected or withdrawn"]);
  assert.deepEqual(shown({ unauthenticated: true }), ["bob", "Check with the sender", "Give 10 mg"]);
  assert.deepEqual(shown({ unauthenticated: true, caution: { text: "Passed on by Omar" } }), ["bob", "Passed on by Omar", "Give 10 mg"]);
  assert.equal(shown({ text: `${"a".repeat(77)} 1000 mg` })[1], `${"a".repeat(77)} …`);
});

test("messages stand in the device's order, whatever their order of arrival", () => {
  const messages = [
    [3, "ann", "d"],
    [2, "bob", "c"],
    [2, "ann", "a"],
    [2, "ann", "b"],
  ].map(([order, from, text], key) => incoming({ key, order, from, text }));
  assert.deepEqual(timeline(app.inOrder(messages), -1), ["Today", "a", "b", "c", "d"]);
});

test("a notice cannot be quoted, and neither a reply nor a group's message can be forwarded", () => {
  const offers = (members) => [app.isQuotable, app.isForwardable].map((can) => can(incoming(members)));
  assert.deepEqual(offers({}), [true, true]);
  for (const members of [{ chat: "#group-22222222222222" }, { withdrawn: {} }, { page_key: 4 }])
    assert.deepEqual(offers(members), [true, false]);
  for (const members of [{ from: "wardpost" }, { recalled: {} }]) assert.deepEqual(offers(members), [false, false]);
});

test("a message is marked if it is automated or not encrypted", () => {
  const labels = (members) => app.labelsOf(incoming(members));
  assert.deepEqual(labels({ sealing: "gateway", non_member: true }), ["Automated message", "Not in this team"]);
  assert.deepEqual(labels({ sealing: "plain" }), ["Not encrypted"]);
  assert.deepEqual(labels({ sealing: "gateway", passed_by: {} }), []);
});

test("a preview hides a system's outdated text, marks a person's, and cuts no word", () => {
  assert.equal(app.preview(stat({ withdrawn: { reason: "replaced" }, sealing: "gateway" })), "Outdated text");
  assert.equal(app.preview(stat({ withdrawn: { reason: "replaced" }, text: "Bed 4" })), "Outdated: Bed 4");
  assert.equal(app.preview(stat({ text: `${"a".repeat(197)} 1000 mg` })), `${"a".repeat(197)} …`);
});

test("a page names its sender, apart from any namesake, or else its address", () => {
  const peers = [
    { chat: "%cardio", name: "Cardiology" },
    { chat: "@ang", name: "Alice Ng" },
  ];
  assert.equal(app.whoOf(stat(), peers), "From Alice Ng (alice)");
  assert.equal(app.whoOf(stat({ from: "wardpost", cover: { sender: { chat: "@lab" } } }), peers), "From lab");
  assert.equal(app.whoOf(outgoing({ chat: "%cardio" }), peers), "To Cardiology");
  assert.deepEqual([stat(), stat({ work: { finished: true } })].map(app.toneOf), ["stat", ""]);
});
