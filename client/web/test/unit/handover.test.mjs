// Who gets each role and page at the end of a shift.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming, member, outgoing } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("roles/handover");
const [TOM, SAM] = [{ chat: "@tom" }, { chat: "@sam" }];
const candidates = [{ person: "tom" }, { person: "sam" }];
const MED = { chat: "%med", mine: true, until: at(20), next: { person: "tom" }, candidates };
const ARREST = { ...MED, chat: "%arrest", next: { person: "sam" } };

const page = (work, members) => incoming({ key: 1, work: { open: true, actions: ["forward"], ...work }, ...members });
const forMed = (work) => page(work, { addressed: { chat: "%med" } });
const plan = (roles, pages, choices) => app.planOf(roles, pages, { successor: TOM, absence: "over", single: {}, ...choices });
function fate(subject, choices) {
  const [{ how, to, early }] = plan([MED], [subject], choices).pages;
  return [how, to?.chat, early && "early"].filter(Boolean).join(" ");
}

test("the likely successor is the rota's next holder, or whoever has the role now, or else the usual cover", () => {
  const likely = (roles, covers = [SAM]) => app.likelySuccessor("marta", roles, covers)?.chat;
  assert.equal(likely([MED]), "@tom");
  assert.equal(likely([{ chat: "%med", mine: false, holder: { person: "eve" }, next: { person: "tom" } }]), "@eve");
  assert.equal(likely([{ ...MED, next: { person: "marta" } }]), "@sam");
  assert.equal(likely([], []), undefined);
});

test("a nurse who has taken over a question to a role did not hold that role", () => {
  assert.deepEqual(app.rolesOf([forMed({ side: "answerer" })]), ["%med"]);
  assert.deepEqual(app.rolesOf([forMed({ side: "asker" })]), []);
});

test("each role goes to its own next holder, unless the user names somebody who may hold it", () => {
  const holders = (choices, roles = [MED, ARREST]) => plan(roles, [], choices).roles.map(({ to }) => to?.chat);
  assert.deepEqual(holders({ successor: { ...TOM, why: "Next on the rota" } }), ["@tom", "@sam"]);
  assert.deepEqual(holders({}), ["@tom", "@tom"]);
  assert.deepEqual(holders({ successor: { chat: "@nurse" } }), ["@tom", "@sam"]);
  assert.deepEqual(holders({ single: { "%med": "keep", "%arrest": SAM } }), [undefined, "@sam"]);
  assert.deepEqual(holders({ successor: { ...SAM, why: "Your usual cover" }, absence: "break" }), ["@sam", "@sam"]);
  assert.deepEqual(holders({ successor: "keep" }), [undefined, undefined]);
  assert.deepEqual(holders({}, [{ ...MED, candidates: [] }]), [undefined]);
});

test("a page that follows its role is not forwarded, and one that may follow is forwarded first", () => {
  assert.equal(fate(forMed({ hand_over: "follow", untaken: true })), "follow @tom");
  assert.equal(fate(forMed({ hand_over: "answer", untaken: true })), "follow @tom");
  assert.equal(fate(forMed({ hand_over: "forward", untaken: true })), "forward @tom early");
  assert.equal(fate(forMed({ hand_over: "forward" })), "forward @tom");
  assert.equal(fate(forMed({ hand_over: "follow", untaken: true }), { single: { 1: SAM } }), "forward @sam early");
  assert.equal(fate(forMed({ hand_over: "follow", untaken: true }), { single: { "%med": "keep" } }), "keep");
});

test("answered pages and a team's are left alone, unless the user chooses somebody", () => {
  assert.equal(fate(page({ settled: true })), "rest");
  assert.equal(fate(page({ actions: ["cant", "forward", "hide"] })), "rest");
  assert.equal(fate(page({ settled: true }), { single: { 1: SAM } }), "forward @sam");
});

test("a page stays if it cannot go, or has gone already", () => {
  for (const work of [{ hand_over: "answer" }, { hand_over: "confirm" }, { actions: [] }]) assert.equal(fate(page(work)), "blocked");
  assert.equal(fate(page({ passing_on: true })), "passed");
  assert.equal(fate(page({}, { chat: "@tom" })), "keep");
  assert.equal(fate(page(), { successor: { chat: "#ward" } }), "keep");
});

test("somebody who stays on duty passes on only the role's pages", () => {
  assert.deepEqual([fate(page(), { absence: "none" }), fate(forMed(), { absence: "none" })], ["keep", "forward @tom"]);
});

test("only an answerer's page with one unread text that is shown whole can be finished from the sheet", () => {
  const thanked = (work, members) =>
    page({ side: "answerer", actions: ["forward", "finish"], ...work }, { unread: 1, last_reply: incoming({ state: "new" }), ...members });
  const finish = { single: { 1: "finish" } };
  assert.equal(fate(thanked(), finish), "finish early");
  const photo = { last_reply: incoming({ state: "new", photo: {} }) };
  for (const other of [thanked({ side: "asker" }), thanked({}, { unread: 2 }), thanked({}, photo)])
    assert.equal(fate(other, finish), "forward @tom");
});

test("a break takes no time from the rota's next holder", () => {
  assert.deepEqual(
    [at(19), at(21)].map((back) => app.lentUntil(MED, back)),
    [at(19), at(20)],
  );
  assert.equal(app.lentUntil({ ...MED, next: undefined }, at(21)), at(21));
});

test("a forward has failed if its reader's own copy has", () => {
  const forward = outgoing({ state: "delivered", people: [member("Sam", "delivered"), member("Tom", "refused", { error: "no-device" })] });
  assert.equal(app.failureOf(forward, TOM), "This person has not set up Wardpost.");
  assert.equal(app.failureOf(forward, SAM), "");
  assert.notEqual(app.failureOf(outgoing({ state: "refused" }), TOM), "");
});
