// Which banners show, what rings, and where a tapped notification leads.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, chat, incoming, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("pages/alerts", "pages/announcements", "pages/target");

const ALICE = { chat: "@alice" };
const fromAlice = stat({ key: 1 });
const fromBob = stat({ key: 2, chat: "@bob", from: "bob" });
const toEve = outgoing({ key: 3, chat: "@eve", lane: "stat", overdue: { told: [], dismissed: false } });

function banners(lists, view) {
  const { unacknowledged, overdue, call, unread } = app.statAlertsOf(lists, view);
  return [
    unacknowledged && `STAT from ${unacknowledged.peer.chat}${unacknowledged.more ? " and more" : ""}`,
    overdue && `overdue to ${overdue.peer.chat}`,
    call && `call ${call.chat}`,
    unread && `unread in ${unread.chat}`,
  ].filter(Boolean);
}

test("an unanswered STAT has a banner, except where its own button is the last thing in the open conversation", () => {
  const lists = { chats: [chat(fromAlice)], unacknowledged: [fromAlice] };
  assert.deepEqual(banners(undefined, {}), []);
  assert.deepEqual(banners(lists, { peer: ALICE }), []);
  for (const view of [{}, { peer: { chat: "@bob" } }, { peer: ALICE, searching: true }, { peer: ALICE, at: 1 }])
    assert.deepEqual(banners(lists, view), ["STAT from @alice"], JSON.stringify(view));
  assert.deepEqual(banners({ ...lists, chats: [chat(incoming({ key: 9 }))] }, { peer: ALICE }), ["STAT from @alice"]);
});

test("of several STAT messages, the banner shows one and says that more are waiting", () => {
  const lists = { chats: [chat(fromBob), chat(fromAlice)], unacknowledged: [fromBob, fromAlice] };
  assert.deepEqual(banners(lists, {}), ["STAT from @bob and more"]);
  assert.deepEqual(banners(lists, { peer: { chat: "@bob" } }), ["STAT from @alice"]);
});

test("an overdue STAT always has a banner, and its call button stays in view behind an incoming STAT", () => {
  const lists = { chats: [chat(toEve), chat(fromAlice)], overdue: [toEve] };
  assert.deepEqual(banners(lists, { peer: { chat: "@eve" } }), ["overdue to @eve"]);
  assert.deepEqual(banners({ ...lists, unacknowledged: [fromAlice] }, {}), ["STAT from @alice", "overdue to @eve", "call @eve"]);
});

test("an overdue STAT has no second call button while its own ends the open conversation", () => {
  const lists = { chats: [chat(toEve), chat(fromAlice)], overdue: [toEve], unacknowledged: [fromAlice] };
  const { overdue, call } = app.statAlertsOf(lists, { peer: { chat: "@eve" } });
  assert.deepEqual([overdue.shown, call], [true, undefined]);
  assert.equal(app.statAlertsOf(lists, { peer: { chat: "@eve" }, at: 1 }).overdue.shown, false);
});

test("an unread STAT has a banner only where nothing else shows it", () => {
  const lists = { chats: [chat(fromAlice, { stat: true, unread: 1 })] };
  assert.deepEqual(banners(lists, { peer: { chat: "@bob" } }), ["unread in @alice"]);
  assert.deepEqual(banners(lists, { searching: true }), ["unread in @alice"]);
  assert.deepEqual(banners(lists, {}), []);
  assert.deepEqual(banners(lists, { peer: ALICE }), []);
  assert.deepEqual(banners({ ...lists, unacknowledged: [fromAlice] }, { searching: true }), ["STAT from @alice"]);
});

test("the banner says if a STAT is unverified or may be old", () => {
  assert.equal(app.cautionsOf(stat()), "");
  assert.equal(app.cautionsOf(stat({ claimed: at(7) })), "(May be old) ");
  assert.equal(app.cautionsOf(stat({ unauthenticated: true, late: true })), "(Sender not verified) (May be old) ");
});

test("the lock screen counts what is waiting, without names or text", () => {
  const lines = (members, unread, unacknowledged) =>
    app.lockedAlertsOf({ chats: [chat(fromAlice, members)], unacknowledged }, unread).map(({ look, text }) => `${look}: ${text}`);
  assert.deepEqual(lines({}, 0), []);
  assert.deepEqual(lines({ urgent: true }, 2), ["calm: 2 unread messages, including urgent"]);
  assert.deepEqual(lines({ urgent: true, stat: true }, 2, [fromAlice]), ["stat: 2 unread messages, including STAT"]);
  assert.deepEqual(lines({}, 1, [fromAlice]), ["stat: A STAT needs your acknowledgement", "calm: 1 unread message"]);
  assert.deepEqual(lines({}, 0, [fromAlice]), ["stat: A STAT needs your acknowledgement"]);
});

test("a short outage is not shown, unless it will not end by itself", () => {
  assert.equal(app.showsOutage({ online: false }, false), false);
  assert.equal(app.showsOutage({ online: false }, true), true);
  assert.equal(app.showsOutage({ online: false, obstacle: "held" }, false), true);
  assert.equal(app.showsOutage({ online: true }, true), false);
});

test("a device that will not ring while closed says so, with a button if the user can change that", () => {
  const seen = (state, permission) => [app.cannotWake({ state, permission }), app.canEnable({ state, permission })];
  for (const state of [undefined, "on"]) assert.deepEqual(seen(state), [false, false], state);
  for (const state of ["off", "failed", "gone"]) assert.deepEqual(seen(state), [true, true], state);
  for (const state of ["denied", "unsupported", "not-allowed", "refused", "unreachable"])
    assert.deepEqual(seen(state), [true, false], state);
  assert.deepEqual(seen("unconfigured", "default"), [true, true]);
  assert.deepEqual(seen("unconfigured", "granted"), [true, false]);
});

const ME = { user: "me" };
const rings = (message, page, listener = ME) =>
  app.announcementsOf(message, listener, page).map(({ tone, kind }) => `${tone} tone, ${kind}`);

test("an unread message rings with the tone of its priority", () => {
  for (const lane of ["routine", "urgent", "stat"])
    assert.deepEqual(app.announcementsOf(incoming({ lane, state: "new" }), ME), [{ tone: lane, kind: lane, spoken: true }]);
  assert.deepEqual(rings(stat({ state: "unreadable", new: true })), ["stat tone, stat"]);
  assert.deepEqual(rings(incoming({ state: "read" })), []);
});

test("a STAT that is acknowledged, closed or declined here does not ring, even unread", () => {
  for (const end of ["acknowledged", "closed", "declined_here"]) assert.deepEqual(rings(stat({ state: "new", [end]: {} })), [], end);
});

test("the user's own STAT rings when it is overdue or will not arrive", () => {
  assert.deepEqual(app.announcementsOf(toEve), [{ tone: "stat", kind: "overdue", spoken: false }]);
  assert.deepEqual(rings({ ...toEve, acknowledged: { notice_only: true } }), ["stat tone, overdue"]);
  assert.deepEqual(rings({ ...toEve, overdue: { told: [], dismissed: true } }), []);
  for (const state of ["refused", "expired"]) assert.deepEqual(rings(outgoing({ lane: "stat", state })), ["stat tone, failed"]);
  assert.deepEqual(rings(outgoing({ lane: "urgent", state: "refused" })), []);
});

const unread = (members) => incoming({ state: "new", ...members });

test("off duty, a routine message rings only for a role, a page that is the user's, or a new role", () => {
  const ringsOffDuty = (members, page) => rings(unread(members), page, { ...ME, off_duty: true }).length > 0;
  const role = { chat: "%cardio" };
  for (const members of [{}, { chat: "#icu" }, { change: "add" }, { service: { kind: "role-ended", role } }])
    assert.equal(ringsOffDuty(members), false, JSON.stringify(members));
  for (const members of [
    { lane: "urgent" },
    { lane: "stat" },
    { addressed: role },
    { unreached: true },
    { service: { kind: "role", role } },
  ])
    assert.equal(ringsOffDuty(members), true, JSON.stringify(members));
  assert.equal(ringsOffDuty({}, stat({ taken: true })), true);
  assert.equal(ringsOffDuty({}, stat({ done: {} })), false);
  const page = incoming({ addressed: role });
  assert.equal(ringsOffDuty({}, page), false);
  assert.equal(rings(unread(), page, { ...ME, off_duty: true, roles: [role] }).length, 1);
});

test("a forwarded STAT and its history ring once, and not as a STAT that needs an answer", () => {
  const passed = { passed_by: { person: "bob" } };
  const page = unread({ lane: "stat", taken: true, ...passed });
  assert.deepEqual(rings(page), []);
  assert.deepEqual(rings(unread({ lane: "urgent", ...passed }), page), []);
  assert.deepEqual(rings(unread({ lane: "urgent", forwarded_to: [{ person: "me" }] }), page), ["urgent tone, urgent"]);
  assert.deepEqual(rings({ ...page, withdrawn: { reason: "replaced" } }), ["urgent tone, urgent"]);
  assert.deepEqual(rings({ ...page, acknowledgeable: true }), ["stat tone, stat"]);
});

test("the replies that follow the user's acknowledgement ring once for their page", () => {
  const reply = (key, id = "page") => unread({ key, page: { id }, passed_by: { person: "alice" } });
  assert.deepEqual(rings(reply(2), stat({ taken: true, takers: [{ person: "me" }] })), ["routine tone, routine"]);
  assert.equal(app.occasionOf("routine", reply(2)), app.occasionOf("routine", reply(3)));
  assert.notEqual(app.occasionOf("routine", reply(2)), app.occasionOf("routine", reply(3, "another")));
});

test("a STAT that is recalled after the user took it rings, and has a banner and a line on the lock screen until it is done", () => {
  const page = incoming({ lane: "stat", acknowledged: {}, taken: true, recalled: {} });
  const lists = { chats: [chat(page)], taken: [page] };
  assert.deepEqual(rings(page), ["urgent tone, recalled"]);
  assert.equal(app.statAlertsOf(lists, { peer: ALICE }).recalled.message, page);
  assert.deepEqual(app.lockedAlertsOf(lists, 0), [{ text: "A STAT that you took was recalled", look: "stat" }]);
  assert.deepEqual(rings({ ...page, taken: undefined }), []);
  assert.equal(app.statAlertsOf({ ...lists, taken: [{ ...page, recalled: undefined }] }, {}).recalled, undefined);
});

test("a screen reader names the sender, but not on the lock screen", () => {
  assert.equal(app.spokenText(stat(), false), "STAT message from Alice Ng");
  assert.equal(app.spokenText(stat(), true), "STAT message");
  assert.equal(app.spokenText(incoming({ change: "add" }), false), "A group has changed");
});

test("when a sender takes a message back, notifications stay if they also stand for others", () => {
  const messages = [incoming({ recalled: {} }), incoming({ withdrawn: {} }), incoming(), outgoing({ recalled: {} })];
  assert.deepEqual(messages.map(app.isTakenBack), [true, true, false, false]);
  assert.deepEqual(app.settledLanes({ chats: [chat(incoming())] }), ["stat", "urgent", "routine"]);
  assert.deepEqual(app.settledLanes({ chats: [chat(incoming(), { unread: 1, urgent: true })] }), ["stat"]);
  assert.deepEqual(app.settledLanes({ chats: [chat(fromBob)], unacknowledged: [fromBob] }), ["urgent", "routine"]);
});

/** For a notification that appeared at 10:00. */
function opens(tapped, lists) {
  const { message, sure } = app.targetOf({ at: at(10), ...tapped }, lists);
  return `${message?.chat ?? "the list"}${sure ? "" : ", for now"}`;
}
const arrived = (name, lane, received) => chat(incoming({ chat: name, lane, received }), { unread: 1 });

test("a tapped notification opens a message of its kind that has arrived since, and never an older unread one", () => {
  const chats = [arrived("@bob", "routine", at(10, 2)), arrived("@eve", "urgent", at(10, 1)), arrived("@kim", "stat", at(9))];
  assert.equal(opens({ kind: "routine" }, { chats }), "@bob");
  assert.equal(opens({ kind: "urgent" }, { chats }), "@eve");
  assert.equal(opens({ kind: "" }, { chats }), "@eve");
  assert.equal(opens({ kind: "stat" }, { chats }), "the list, for now");
  assert.equal(opens({ kind: "routine", clockOffset: 5 * 60_000 }, { chats }), "the list, for now");
});

test("a tapped reminder opens the open STAT, until a newer one arrives", () => {
  const [old, fresh] = [
    { ...fromAlice, received: at(9) },
    { ...fromBob, received: at(10, 1) },
  ];
  assert.equal(opens({ kind: "stat" }, { chats: [chat(old)], unacknowledged: [old] }), "@alice, for now");
  assert.equal(opens({ kind: "stat" }, { chats: [chat(fresh), chat(old)], unacknowledged: [fresh, old] }), "@bob");
});

test("a tapped notification that names its message opens it", () => {
  const lists = { chats: [chat(toEve), chat(fromAlice)], overdue: [toEve] };
  assert.equal(opens({ kind: "stat", key: fromAlice.key }, lists), "@alice");
  assert.equal(opens({ kind: "overdue" }, lists), "@eve, for now");
  assert.equal(opens({ kind: "failed", key: 99 }, lists), "the list");
});

test("a delayed urgent message rings and has a banner until it is dismissed", () => {
  const message = outgoing({ key: 4, chat: "@eve", lane: "urgent", state: "sent", delayed: { dismissed: false } });
  const { delayed } = app.statAlertsOf({ chats: [chat(message)], delayed: [message] }, {});
  assert.equal(app.overdueWordsOf(delayed.message, delayed.peer).lead, "Urgent message not delivered.");
  assert.deepEqual(app.announcementsOf(message), [{ tone: "urgent", kind: "delayed", spoken: false }]);
  assert.deepEqual(app.announcementsOf({ ...message, delayed: { dismissed: true } }), []);
});

test("the banner never says to call somebody who has left, and does not repeat its call button", () => {
  const advice = (members, peer = { chat: "@eve" }) => app.callAdviceOf({ ...toEve, ...members }, peer).join("");
  const left = (...told) => ({ error: "unknown-recipient", overdue: { told, phone: "4203" } });
  assert.equal(advice({ error: "no-device" }), "Call eve now.");
  assert.equal(advice({ overdue: { told: [], phone: "4203" } }), "It is for eve.");
  assert.equal(advice(left()), "Call for help now.");
  assert.equal(advice(left({ chat: "#desk" })), "Call #desk now.");
  assert.equal(advice(left({ chat: "@kim", phone: "1" }, { chat: "#desk" })), "It is for eve.");
  assert.equal(advice({ error: "unknown-recipient", overdue: undefined, delayed: { phone: "4203" } }), "Call for help now.");
  const group = { title: "Night" };
  assert.equal(advice({ error: "unknown-recipient", group }, { chat: "#group-b", group }), "Call somebody in Night now.");
});

test("a page rings again when it turns out to have reached nobody, but not for other changes", () => {
  const page = incoming({ lane: "urgent", state: "new" });
  assert.notEqual(app.occasionOf("urgent", { ...page, unreached: true }), app.occasionOf("urgent", page));
  assert.equal(app.occasionOf("urgent", { ...page, late: true }), app.occasionOf("urgent", page));
  assert.deepEqual(rings({ ...page, unreached: true }), ["urgent tone, urgent"]);
});
