// Which banners show, what rings, and where a tapped notification leads.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, chat, incoming, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("screens/alerts", "screens/announcements", "screens/target");

const fromAlice = stat({ key: 1 });
const fromBob = stat({ key: 2, chat: "@bob", from: "bob" });
const toEve = outgoing({ key: 3, chat: "@eve", lane: "stat", work: { alert: "call" } });
const changed = incoming({ key: 4, chat: "@kim", work: { open: true, alert: "changed" } });
const overview = (...pages) => ({ pages, chats: [] });

test("every alert has a banner, except on its page's own screen", () => {
  const lists = overview(fromBob, toEve, fromAlice);
  assert.deepEqual(app.alerting(undefined, "answer"), []);
  assert.deepEqual(app.alerting(lists, "answer"), [fromBob, fromAlice]);
  assert.deepEqual(app.alerting(lists, "answer", fromBob.key), [fromAlice]);
});

test("a team's STAT that another member took keeps its banner and notification, and rings once, until it is opened", () => {
  const arrest = stat({ key: 5, chat: "#arrest", state: "new", unread: 1, work: { unseen: true } });
  assert.deepEqual(app.alerting(overview(arrest, fromBob), "unseen"), [arrest]);
  assert.deepEqual(app.alerting(overview(arrest), "answer"), []);
  assert.deepEqual(app.settledLanes(overview(arrest)), []);
  assert.equal(app.lockedAlertsOf(overview(arrest), 1)[0].look, "stat");
  assert.equal(app.toneOf(arrest, {}), "stat");
  assert.equal(app.occasionOf(arrest), app.occasionOf(stat({ key: 5 })));
  assert.equal(app.targetOf({ kind: "stat", at: at(10) }, overview(arrest)).message, arrest);
});

test("a correction that the user has to open has one banner, and rings as a STAT if the device says so", () => {
  const correction = incoming({ key: 7, page_key: 6, state: "new", correction: true });
  const owed = (alert) => incoming({ key: 6, lane: "stat", work: { open: true, owes_correction: true, alert } });
  const banners = (page) => ["answer", "correction"].filter((alert) => app.alerting(overview(page), alert).length > 0);
  assert.deepEqual([banners(owed("answer")), banners(owed())], [["answer"], ["correction"]]);
  assert.deepEqual([app.toneOf(correction, {}, owed("answer")), app.toneOf(correction, {}, owed())], ["stat", "urgent"]);
  assert.equal(app.lockedAlertsOf(overview(owed()), 0)[0].look, "warning");
  assert.equal(app.targetOf({ kind: "urgent", at: at(10) }, overview(owed())).message.key, 6);
});

test("a refused text rings its writer once", () => {
  const tones = (work) => app.alarmsOf(overview(incoming({ work }))).map(({ tone }) => tone);
  assert.deepEqual([tones({ refused: true }), tones({ refused: true, alert: "call" })], [["urgent"], ["urgent"]]);
});

test("an unread follow-up is urgent even if a routine reply came after it", () => {
  assert.equal(app.hasUrgent(overview(incoming({ unread: 2, urgent_reply: true, last_reply: incoming(), work: {} }))), true);
});

test("a delayed follow-up has a banner unless its page has one", () => {
  const delayed = [toEve, outgoing({ page_key: toEve.key }), outgoing({ page_key: 9 })];
  assert.deepEqual(app.alerting({ ...overview(toEve), delayed }, "call"), [toEve, delayed[2]]);
});

test("the lock screen counts what is waiting, without names or text", () => {
  const lines = (unread, ...pages) => app.lockedAlertsOf(overview(...pages), unread).map(({ look, text }) => `${look}: ${text}`);
  assert.deepEqual(lines(0), []);
  assert.deepEqual(lines(2, incoming({ lane: "urgent", unread: 1, work: {} })), ["calm: 2 unread messages, including urgent"]);
  assert.deepEqual(lines(1, fromAlice), ["stat: A STAT is waiting for you", "calm: 1 unread message"]);
  assert.deepEqual(lines(0, changed), ["warning: A page of yours was withdrawn or corrected"]);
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
const rings = (message, page, listener = ME) => app.toneOf(message, listener, page);
const unread = (members) => incoming({ state: "new", ...members });
const TAKEN = { open: true, hand_over: "forward" };

test("an unread message rings with the tone of its priority, unless it is a page that has been dealt with", () => {
  for (const lane of ["routine", "urgent"]) assert.equal(rings(unread({ lane })), lane);
  assert.equal(rings(stat({ state: "unreadable", new: true })), "stat");
  assert.equal(rings(incoming()), undefined);
  for (const work of [{}, { untaken: true }, { finished: true }]) assert.equal(rings(stat({ state: "new", work })), undefined);
});

test("the user's own page rings when it needs a call, and one that they had when it has changed", () => {
  const urgent = (code) => ({ ...toEve, lane: "urgent", status: { code } });
  const alarms = app.alarmsOf(
    overview(toEve, { ...toEve, state: "refused" }, urgent("undelivered"), urgent("unanswered"), changed, fromAlice),
  );
  assert.deepEqual(
    alarms.map(({ tone, kind }) => `${tone} ${kind}`),
    ["stat overdue", "stat failed", "urgent delayed", "urgent unanswered", "urgent changed"],
  );
});

test("off duty, a routine message rings only for a role, a page that is the user's, or a new role", () => {
  const ringsOffDuty = (members, page) => rings(unread(members), page, { ...ME, off_duty: true }) !== undefined;
  const role = { chat: "%cardio" };
  for (const members of [{}, { chat: "#icu" }, { change: "add" }, { service: { kind: "role-ended", role } }])
    assert.equal(ringsOffDuty(members), false, JSON.stringify(members));
  for (const members of [
    { lane: "urgent" },
    stat({ state: "new" }),
    { addressed: role },
    { unreached: true },
    { service: { kind: "role", role } },
  ])
    assert.equal(ringsOffDuty(members), true, JSON.stringify(members));
  assert.equal(ringsOffDuty({}, stat({ work: TAKEN })), true);
  assert.equal(ringsOffDuty({}, stat({ work: { finished: true } })), false);
  const page = incoming({ addressed: role });
  assert.equal(ringsOffDuty({}, page), false);
  assert.equal(rings(unread(), page, { ...ME, off_duty: true, roles: [role] }), "routine");
});

test("a forward that needs no answer as a STAT rings once for its page and history", () => {
  const passed = { passed_by: { person: "bob" } };
  const page = unread({ lane: "stat", work: TAKEN, ...passed });
  const forward = unread({ lane: "urgent", forwarded_to: [{ person: "me" }] });
  assert.deepEqual([rings(page), rings(unread(passed), page), rings(forward, page)], [undefined, undefined, "urgent"]);
  assert.equal(rings(stat({ state: "new", ...passed })), "stat");
});

test("a forward rings its reader like its page, also off duty", () => {
  const tone = (lane, person) => rings(unread({ forwarded_to: [{ person }] }), incoming({ lane }), { ...ME, off_duty: true });
  assert.deepEqual([tone("urgent", "me"), tone("routine", "me"), tone("urgent", "eve")], ["urgent", "routine", undefined]);
});

test("a forwarded STAT that awaits the user's answer rings as a STAT, and its note does not ring too", () => {
  const page = stat({ state: "new", passed_by: { person: "bob" }, work: { open: true, alert: "answer", forwarded_by: { person: "bob" } } });
  const forward = unread({ lane: "urgent", forwarded_to: [{ person: "me" }] });
  assert.deepEqual([rings(page), rings(forward, page)], ["stat", undefined]);
});

test("a hand-over and the pages that have been waiting make one sound, but a fresh or more urgent page rings too", () => {
  function sounds(...messages) {
    let burst;
    return messages.filter((message, index) => {
      const [sounding, after] = app.burstWith(burst, message, "me", { at: index * 100, tone: message.lane });
      burst = after;
      return sounding;
    }).length;
  }
  const waiting = (lane) => unread({ lane, work: {}, received: at(10) });
  const notice = unread({ lane: "urgent", work: {}, written: at(10), received: at(10), service: { kind: "message", time: at(9) } });
  const forward = (person) => unread({ lane: "urgent", forwarded_to: [{ person }] });
  const role = unread({ lane: "urgent", service: { kind: "role" } });
  assert.equal(sounds(role, forward("me"), notice, waiting("routine"), ...Array(80).fill(waiting("urgent"))), 1);
  assert.equal(sounds(role, forward("eve"), { ...waiting("urgent"), received: at(9) }, waiting("stat")), 4);
  assert.equal(sounds(waiting("routine"), waiting("urgent"), waiting("urgent")), 2);
});

test("a change of shift has its own notification, except for an urgent page or STAT that nobody has taken", () => {
  const note = unread({ forwarded_to: [{ person: "me" }] });
  const kind = (lane, work) => app.shiftKindOf(note, incoming({ lane, work: { handed_over: true, ...work } }));
  assert.deepEqual(
    [kind("routine", { untaken: true }), kind("stat", {}), kind("urgent", { untaken: true, side: "asker" })],
    Array(3).fill("hand-over"),
  );
  assert.deepEqual([kind("urgent", { untaken: true }), kind("routine", { handed_over: false })], [undefined, undefined]);
  assert.equal(app.shiftKindOf(unread({ service: { kind: "role-ended" } })), "role");
  assert.equal(opens({ kind: "hand-over", key: fromAlice.key }, overview(fromAlice)), "the list");
});

test("the notification of a page that has come back says so, and opens it", () => {
  const lists = overview(fromAlice, { ...toEve, lane: "urgent", work: { alert: "call", came_back: "gone" } });
  assert.deepEqual(app.alarmsOf(lists), [{ tone: "urgent", kind: "returned", key: toEve.key }]);
  assert.equal(opens({ kind: "returned" }, lists), "@eve, for now");
});

test("an unopened follow-up or a returned forward rings as the cluster's push for it, also on a STAT", () => {
  for (const warning of [{ unopened: {} }, { returned: {} }]) {
    const lists = overview({ ...toEve, ...warning });
    assert.deepEqual(app.alarmsOf(lists), [{ tone: "urgent", kind: "delayed", key: toEve.key }]);
    assert.equal(opens({ kind: "delayed" }, lists), "@eve, for now");
  }
});

test("the replies that follow the user's Take ring once for their page", () => {
  const reply = (key, page_key = 1) => unread({ key, page_key, passed_by: { person: "alice" } });
  assert.equal(rings(reply(2), stat({ work: TAKEN })), "routine");
  assert.equal(app.occasionOf(reply(2)), app.occasionOf(reply(3)));
  assert.notEqual(app.occasionOf(reply(2)), app.occasionOf(reply(3, 9)));
});

test("a page rings again when its real text replaces a false one", () => {
  assert.notEqual(app.occasionOf(stat({ replaced: true })), app.occasionOf(stat()));
});

test("a screen reader names the sender, but not on the lock screen", () => {
  assert.equal(app.spokenText(stat(), false), "STAT message from Alice Ng");
  assert.equal(app.spokenText(stat(), true), "STAT message");
  assert.equal(app.spokenText(incoming({ change: "add" }), false), "A group has changed");
});

test("when a sender takes a message back, notifications stay if they also stand for others", () => {
  const messages = [incoming({ recalled: {} }), incoming({ withdrawn: {} }), incoming(), outgoing({ recalled: {} })];
  assert.deepEqual(messages.map(app.isTakenBack), [true, true, false, false]);
  assert.deepEqual(app.settledLanes(overview()), ["stat", "urgent", "routine"]);
  assert.deepEqual(app.settledLanes(overview(incoming({ lane: "urgent", unread: 1, work: {} }))), ["stat"]);
  assert.deepEqual(app.settledLanes(overview(fromBob)), ["urgent", "routine"]);
});

/** For a notification that appeared at 10:00. */
function opens(tapped, lists) {
  const { message, sure } = app.targetOf({ at: at(10), ...tapped }, { ...overview(), ...lists });
  return `${message?.chat ?? "the list"}${sure ? "" : ", for now"}`;
}
const arrived = (name, lane, received) => chat(unread({ chat: name, lane, received }), { unread: 1 });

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
    { ...fromBob, state: "new", received: at(10, 1) },
  ];
  assert.equal(opens({ kind: "stat" }, overview(old)), "@alice, for now");
  assert.equal(opens({ kind: "stat" }, overview(old, fresh)), "@bob");
});

test("a tapped notification that names its message opens it", () => {
  const lists = overview(toEve, fromAlice, changed);
  assert.equal(opens({ kind: "stat", key: fromAlice.key }, lists), "@alice");
  assert.equal(opens({ kind: "overdue" }, lists), "@eve, for now");
  assert.equal(opens({ kind: "recalled" }, lists), "@kim, for now");
});

test("the notification of a forward opens its page, and that of a hand-over the list", () => {
  const forwarded = (key) =>
    stat({
      key,
      work: { forwarded_by: {}, actions: ["take"] },
      last_reply: unread({ key: key + 1, page_key: key, lane: "urgent", received: at(10, 1) }),
    });
  assert.equal(opens({ kind: "urgent" }, overview(forwarded(1))), "@alice");
  assert.equal(opens({ kind: "urgent" }, overview(forwarded(1), forwarded(3))), "the list");
});

test("a page rings again when it turns out to have reached nobody, but not for other changes", () => {
  const page = incoming({ lane: "urgent", state: "new" });
  assert.notEqual(app.occasionOf({ ...page, unreached: true }), app.occasionOf(page));
  assert.equal(app.occasionOf({ ...page, late: true }), app.occasionOf(page));
  assert.deepEqual(rings({ ...page, unreached: true }), "urgent");
});
