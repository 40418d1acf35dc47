// Which page shows, the conversation list, and the user's roles above it.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, chat, incoming, member, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("pages/screen", "pages/rows", "roles/held", "roles/handover");

const screen = (state, situation) =>
  app.screenOf(
    { locked: false, pin: true, pin_required: false, refused: "", ...state },
    { link: false, covered: false, newPin: false, ...situation },
  );

test("a locked or covered device shows no messages until it is unlocked", () => {
  assert.equal(screen(), "home");
  assert.equal(screen({ locked: true }), "unlock");
  assert.equal(screen({}, { covered: true }), "unlock");
  assert.equal(screen({}, { covered: true, newPin: true }), "unlock");
});

test("a device without a PIN is never asked for one, but may have to choose one", () => {
  assert.equal(screen({ pin: false }, { covered: true }), "home");
  assert.equal(screen({ pin: false, locked: true }), "cannot-open");
  assert.equal(screen({ pin: false, pin_required: true }), "require-pin");
  assert.equal(screen({ pin_required: true }, { newPin: true }), "offer-biometric");
});

test("a device that the cluster refuses says so instead of asking for the PIN, and can take a new link", () => {
  assert.equal(screen({ refused: "wiped", locked: true }), "refused");
  assert.equal(screen({ refused: "wiped", locked: true }, { link: true }), "already-enrolled");
});

const withPerson = (name, members) => chat(incoming({ chat: name }), members);

test("conversations with an unread STAT or urgent message come first, and the others keep their order", () => {
  const chats = [
    withPerson("@ann"),
    withPerson("@bob", { unread: 3, stat: true, urgent: true }),
    withPerson("@cy", { unread: 1 }),
    withPerson("@di", { unread: 1, urgent: true }),
    withPerson("@eve", { unread: 1, stat: true }),
  ];
  assert.deepEqual(
    app.rowsOf({ chats }).map(({ chat, style, priority }) => [chat.chat, style, priority]),
    [
      ["@bob", "unread stat", "stat"],
      ["@eve", "unread stat", "stat"],
      ["@di", "unread", "urgent"],
      ["@ann", "", undefined],
      ["@cy", "unread", undefined],
    ],
  );
});

const marks = (lists) =>
  app
    .rowsOf(lists)
    .map(({ chat, items }) => [chat.chat, ...items.map(({ why, offersDone }) => why + (offersDone ? " [Done]" : ""))].join(" "));

test("what is open stays above newer conversations and says why, also after its banner was dismissed", () => {
  const [page, taken] = [stat({ key: 1, chat: "@page" }), incoming({ key: 2, chat: "@taken", taken: true })];
  const open = outgoing({ key: 3, chat: "@open", lane: "stat" });
  const dismissed = { ...open, key: 4, chat: "@late", overdue: { dismissed: true } };
  const overdue = { ...dismissed, key: 5, overdue: { dismissed: false } };
  const delayed = outgoing({ key: 6, chat: "@slow", lane: "urgent", delayed: { dismissed: true } });
  const chats = [
    withPerson("@new"),
    chat(delayed),
    chat(overdue),
    chat(open),
    chat(taken),
    withPerson("@urgent", { urgent: true }),
    chat(page),
  ];
  assert.deepEqual(
    marks({ chats, unacknowledged: [page], taken: [taken], overdue: [overdue], awaiting: [delayed, overdue, dismissed, open] }),
    [
      "@page Needs your answer",
      "@urgent",
      "@taken Not done yet [Done]",
      "@slow Delayed",
      "@late Your STAT is overdue Your STAT is overdue",
      "@open Your STAT is open",
      "@new",
    ],
  );
});

test("a page that was taken says if it was withdrawn or forwarded", () => {
  const mark = (members) => marks({ chats: [withPerson("@alice")], taken: [incoming(members)] })[0];
  assert.equal(mark({ recalled: {}, passed_to: [member("Bob")] }), "@alice Recalled [Done]");
  assert.equal(mark({ withdrawn: { reason: "cancelled" } }), "@alice Cancelled [Done]");
  assert.equal(mark({ passed_to: [member("Bob")] }), "@alice Not done yet [Done]");
  assert.equal(mark({ passed_to: [member("Bob")], handed_on: true }), "@alice Passed on to Bob [Done]");
  assert.equal(mark({ state: "new" }), "@alice Not done yet");
  assert.equal(mark({ handed_on: true }), "@alice Passed on [Done]");
});

test("the user's own page stays on top until its new reader has read it", () => {
  const forwarded = { chat: "@bob", lane: "stat", forwards: [{ ...member("Cy"), read: false }] };
  const mark = (members) => marks({ chats: [withPerson("@bob")], awaiting: [outgoing({ ...forwarded, ...members })] })[0];
  assert.equal(mark({}), "@bob Not yet read by Cy");
  assert.equal(mark({ closable: true }), "@bob Your STAT is open");
});

test("a page to a role stays on top without an answer, also below an answer to another", () => {
  const chats = [withPerson("@bob"), chat(incoming({ key: 2, chat: "%cardio" }))];
  assert.deepEqual(marks({ chats, unanswered: [outgoing({ chat: "%cardio" })] }), ["%cardio No answer yet", "@bob"]);
});

test("a preview names its writer unless the conversation does", () => {
  const messages = [
    incoming(),
    incoming({ chat: "@bob" }),
    incoming({ chat: "#icu" }),
    outgoing(),
    incoming({ chat: "#icu", change: "add" }),
  ];
  assert.deepEqual(messages.map(app.writerOf), [undefined, "Alice Ng", "Alice Ng", undefined, undefined]);
});

test("every other taker of a page is named, and one who has not signed is only reported", () => {
  const [bob, eve] = [member("Bob", "", { verified: true }), member("Eve")];
  const page = stat({ acknowledged: { ...bob, by: "cover" } });
  const said = (members) => app.takersOf({ ...page, ...members }, "me").map(([before, name, after]) => before + name + after.split(",")[0]);
  assert.deepEqual(said({ takers: [bob, member("Me"), eve] }), ["Acknowledged by Bob (cover)", "The server reports: acknowledged by Eve"]);
  assert.deepEqual(said(), ["Acknowledged by Bob (cover)"]);
  assert.deepEqual(said({ acknowledged: { ...bob, by: "cover", notice_only: true } }), []);
  assert.deepEqual(said({ done: bob }), []);
});

test("a conversation counts what is unread in the others, with its highest priority", () => {
  const chats = [
    withPerson("@ann", { unread: 1, stat: true }),
    withPerson("@bob", { unread: 2, urgent: true }),
    withPerson("@cy", { unread: 4 }),
  ];
  assert.deepEqual(app.unreadElsewhere(chats, "@ann"), { count: 6, lane: "urgent" });
  assert.deepEqual(app.unreadElsewhere(chats, "@cy"), { count: 3, lane: "stat" });
  assert.deepEqual(app.unreadElsewhere(chats.slice(1), "@bob"), { count: 4, lane: "routine" });
});

test("a draft has a row even without a conversation, and the draft of a STAT says that it is unsent", () => {
  assert.deepEqual(app.draftsOnly(["@ann", "@bob"], [withPerson("@ann")]), ["@bob"]);
  assert.deepEqual(["routine", "urgent", "stat"].map(app.draftTag), ["Draft", "Draft", "Unsent STAT draft"]);
});

const CARDIO = { chat: "%cardio", mine: true, eligible: true, until: at(20) };
const HOLDING = { ...app.NONE, held: [CARDIO] };
const SILENCE = { roles: [], partial: true };

test("a role that has passed to a colleague is shown as ended, until it is the user's again", () => {
  const lost = { ...CARDIO, mine: false };
  const own = app.afterAnswer(HOLDING, { roles: [lost], partial: true }, [], at(12));
  assert.deepEqual(own, { held: [], others: [lost], ended: [CARDIO] });
  assert.deepEqual(app.afterAnswer(own, { roles: [lost], partial: false }, [], at(13)), own);
  assert.deepEqual(app.afterAnswer(own, { roles: [CARDIO], partial: false }, [], at(13)), HOLDING);
});

test("without an answer, a role stays the user's until its known end", () => {
  const ended = { held: [], others: [], ended: [CARDIO] };
  assert.deepEqual(app.afterAnswer(HOLDING, SILENCE, [], at(19, 59)), HOLDING);
  assert.deepEqual(app.afterAnswer(HOLDING, SILENCE, [], at(20)), ended);
  assert.deepEqual(app.afterAnswer(HOLDING, { roles: [], partial: false }, [], at(12)), ended);
});

test("an app that starts offline takes its roles from the notices, in the order in which they were written", () => {
  const notice = (kind, role, hours) => incoming({ written: at(hours), service: { kind, role: { chat: role }, until: at(20) } });
  const announced = app.announcedIn([notice("role-ended", "%renal", 9), notice("role", "%renal", 8), notice("role", "%cardio", 10)]);
  assert.deepEqual(app.afterAnswer(app.NONE, SILENCE, announced, at(12)).held, [{ chat: "%cardio", until: at(20), mine: true }]);
});

const forCardio = (members) => incoming({ addressed: { chat: "%cardio" }, taken: true, ...members });

test("a hand-over offers the role's pages below STAT, and proposes those that are open", () => {
  const role_pages = [{ open: true }, {}, { done: {} }].map((members, key) => forCardio({ key, taken: undefined, ...members }));
  const pages = app.pagesOf({ taken: [forCardio({ key: 7 })], role_pages: [...role_pages, forCardio({ key: 7 })] });
  assert.deepEqual(
    [pages, app.leftOver(pages, { chat: "%cardio" })].map((list) => list.map(({ key }) => key)),
    [
      [7, 0, 1],
      [7, 0],
    ],
  );
});

test("a hand-over proposes the role's pages that can be forwarded and that the holder lacks", () => {
  const others = [
    { passed_to: [member("Bob")], handed_on: true },
    { recalled: {} },
    { withdrawn: {} },
    { group: {} },
    { addressed: { chat: "%renal" } },
  ];
  const taken = [{ passed_to: [member("Bob")] }, { passed_to: [member("Eve")], handed_on: true }, ...others].map((members, key) =>
    forCardio({ key, ...members }),
  );
  const keys = (pages) => pages.map(({ key }) => key);
  assert.deepEqual(keys(app.leftOver(taken, { chat: "%cardio", holder: member("Bob") })), [0, 1]);
  assert.deepEqual(keys(app.passable(taken)), [0, 1, 2, 6]);
});

test("a role that ended while the app was closed is shown if it left a page open", () => {
  const notices = [incoming({ written: at(10), service: { kind: "role-ended", role: { chat: "%cardio" } } })];
  assert.deepEqual(app.endedWithPages(notices, [forCardio()]), [{ chat: "%cardio", mine: false }]);
  for (const taken of [undefined, [incoming()], [forCardio({ time: at(11) })], [forCardio({ handed_on: true })]])
    assert.deepEqual(app.endedWithPages(notices, taken), []);
});

test("a forward has failed if the new holder's own copy has", () => {
  const forward = outgoing({ state: "delivered", people: [member("Ann", "delivered"), member("Bob", "refused", { error: "no-device" })] });
  assert.equal(app.forwardFailure(forward, "bob"), "This person has not set up Wardpost.");
  assert.equal(app.forwardFailure(forward, "ann"), "");
  assert.equal(app.forwardFailure(outgoing({ state: "expired" }), "bob"), "It was not delivered.");
});
