// Which page shows, the conversation list, and the user's roles above it.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, chat, incoming } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("pages/screen", "pages/rows", "roles/held");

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

test("conversations with an unread STAT come first, and the others keep their order", () => {
  const chats = [
    withPerson("@ann"),
    withPerson("@bob", { unread: 3, stat: true, urgent: true }),
    withPerson("@cy", { unread: 1 }),
    withPerson("@di", { unread: 1, urgent: true }),
    withPerson("@eve", { unread: 1, stat: true }),
  ];
  assert.deepEqual(
    app.rowsOf(chats).map(({ chat, style, priority }) => [chat.chat, style, priority]),
    [
      ["@bob", "unread stat", "stat"],
      ["@eve", "unread stat", "stat"],
      ["@ann", "", undefined],
      ["@cy", "unread", undefined],
      ["@di", "unread", "urgent"],
    ],
  );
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
