// Which screen shows, and the user's roles.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("screens/screen", "roles/held");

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

const CARDIO = { chat: "%cardio", mine: true, eligible: true, until: at(20) };
const HOLDING = { ...app.NONE, held: [CARDIO] };
const SILENCE = { roles: [], partial: true };

test("a role that has passed to a colleague can be taken again", () => {
  const lost = { ...CARDIO, mine: false };
  const own = app.afterAnswer(HOLDING, { roles: [lost], partial: true }, [], at(12));
  assert.deepEqual(own, { held: [], others: [lost] });
  assert.deepEqual(app.afterAnswer(own, { roles: [CARDIO], partial: false }, [], at(13)), HOLDING);
});

test("without an answer, a role stays the user's until its known end", () => {
  assert.deepEqual(app.afterAnswer(HOLDING, SILENCE, [], at(19, 59)), HOLDING);
  assert.deepEqual(app.afterAnswer(HOLDING, SILENCE, [], at(20)), app.NONE);
  assert.deepEqual(app.afterAnswer(HOLDING, { roles: [], partial: false }, [], at(12)), app.NONE);
});

test("an app that starts offline takes its roles from the notices, in the order in which they were written", () => {
  const notice = (kind, role, hours) => incoming({ written: at(hours), service: { kind, role: { chat: role }, until: at(20) } });
  const announced = app.announcedIn([notice("role-ended", "%renal", 9), notice("role", "%renal", 8), notice("role", "%cardio", 10)]);
  assert.deepEqual(app.afterAnswer(app.NONE, SILENCE, announced, at(12)).held, [{ chat: "%cardio", until: at(20), mine: true }]);
});

test("the app updates unasked only if that stops no message, or if the cluster has refused it", () => {
  const moment = (state, { link = false, over = false } = {}) => app.updateMomentOf({ enrolled: true, pin: true, ...state }, link, over);
  assert.equal(moment({}), "never");
  assert.equal(moment({ locked: true }), "in-a-pause");
  assert.equal(moment({ pin: false }), "before-use");
  assert.equal(moment({ enrolled: false }), "before-use");
  assert.equal(moment({ enrolled: false }, { link: true }), "never");
  assert.equal(moment({ obstacle: "version" }), "at-once");
  assert.equal(moment({ enrolled: false, obstacle: "version" }, { link: true }), "at-once");
  assert.equal(moment({ obstacle: "version" }, { over: true }), "never");
});
