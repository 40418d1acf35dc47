// The status line of a message, and the notes below it (docs/clinician/status.md).
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming, member, OFFSET_TO_NOON, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const { briefStatusOf, capacityOf, labelsOf, setClockOffset, statusOf, warningsOf } = await load("conversation/status", "text");
setClockOffset(OFFSET_TO_NOON);

/** A status that is shown as a failure begins with "!". */
const shown = ({ text, tone }) => (tone === "failed" ? `! ${text}` : text);
const status = (members) => shown(statusOf(outgoing(members)));
const notes = (members) => warningsOf(outgoing(members));
const to = (chat, ...people) => ({ chat, people });

test("a message to a person shows how far it has got", () => {
  assert.deepEqual(
    ["waiting", "sent", "delivered", "read", "expired", "refused"].map((state) => status({ state })),
    ["Queued", "Sent", "Delivered", "Read", "! Expired", "! Not delivered"],
  );
  assert.equal(status({ notified: true }), "Phone notified");
  assert.equal(status({ notified: true, state: "delivered" }), "Delivered");
  assert.equal(status({ direct: true, state: "waiting" }), "On their phone");
  assert.equal(status({ direct: true }), "Sent, on their phone");
});

test("a message to a team counts its members", () => {
  const team = (...states) => to("#icu", ...states.map((state, index) => member(`M${index}`, state)));
  assert.equal(status(team("sent", "sent")), "Sent");
  assert.equal(status(team("delivered", "sent", "expired")), "Delivered to 1 of 3");
  assert.equal(status(team("read", "delivered", "sent")), "Read by 1 of 3");
  assert.equal(status(team("refused", "expired")), "! Not delivered");
  assert.equal(statusOf(outgoing(team("read", "delivered"))).tone, "");
  assert.equal(statusOf(outgoing(team("read", "read"))).tone, "read");
  assert.deepEqual(notes(team("delivered", "sent", "expired")), ["It did not reach 1 of 3."]);
  assert.equal(status({ ...team("read"), reach: { all: 300, delivered: 250, read: 40, failed: 0 } }), "Read by 40 of 300");
});

test("a message to a role names those with whom it has got furthest", () => {
  assert.equal(status(to("%cardio", member("Bob", "sent"))), "Sent to Bob");
  assert.equal(status(to("%cardio", member("Bob", "delivered"), member("Eve", "read"))), "Read by Eve");
  assert.deepEqual(notes(to("%cardio", member("Bob", "refused"), member("Eve", "sent"))), ["It did not reach Bob."]);
});

test("a role does not hide that its holder cannot be reached", () => {
  const bob = { ...member("Bob", "sent"), warning: "unreachable" };
  assert.equal(status({ ...to("%cardio", bob), lane: "urgent" }), "! Sent to Bob, not reachable");
  assert.equal(status({ ...to("%cardio", bob), lane: "routine" }), "Sent to Bob");
  assert.deepEqual(notes(to("%cardio", member("Eve", "delivered"), bob)), [
    "All devices of Bob are offline and cannot be woken. If it is urgent, call.",
  ]);
});

test("the sender is warned of a recipient who cannot be reached", () => {
  assert.deepEqual(notes({ warning: "locked" }), ["All of this person's devices are locked. If it is urgent, call."]);
  assert.deepEqual(notes({ warning: "unreachable" }), [
    "All of this person's devices are offline and cannot be woken. If it is urgent, call.",
  ]);
  assert.deepEqual(notes({ warning: "unreachable", direct: true }), []);
  assert.equal(status({ warning: "unreachable" }), "Sent");
  assert.equal(status({ warning: "unreachable", lane: "urgent" }), "! Sent, not reachable");
});

test("in a team, the warning names up to three members who cannot be reached", () => {
  const locked = ["Ann", "Bob", "Cy", "Di"].map((name) => member(name, "sent", { warning: "locked" }));
  assert.deepEqual(notes({ ...to("#icu", ...locked, member("Eve", "sent", { warning: "unreachable" })), warning: "locked" }), [
    "All devices of Ann, Bob, Cy and others are locked. If it is urgent, call.",
    "All devices of Eve are offline and cannot be woken. If it is urgent, call.",
  ]);
});

test("a message that will not arrive says why", () => {
  assert.deepEqual(notes({ state: "refused", error: "no-device" }), ["This person has not set up Wardpost."]);
  assert.deepEqual(notes({ state: "expired" }), ["It was not collected in time, and will not arrive."]);
  assert.deepEqual(notes({ state: "refused", direct: true }), [
    "It was refused.",
    "It reached their phone directly, but was not recorded.",
  ]);
  assert.deepEqual(notes({ state: "refused", group: {}, error: "unknown-recipient", reason: "you are alone in this group" }), [
    "You are alone in this group.",
  ]);
});

test("an overdue STAT says to call, and which cover was told", () => {
  const overdue = (...told) => ({ lane: "stat", state: "delivered", overdue: { told, dismissed: false } });
  assert.deepEqual(notes(overdue()), ["Not acknowledged. No cover was told."]);
  assert.deepEqual(notes(overdue({ chat: "@bob", name: "Bob" }, { chat: "#icu" })), ["Not acknowledged. Cover told: Bob, #icu."]);
  assert.equal(status(overdue()), "Delivered");
  assert.equal(shown(briefStatusOf(outgoing(overdue()))), "! Not acknowledged");
});

test("a declined STAT is a failure until somebody acknowledges it", () => {
  const declined = { lane: "stat", state: "read", declined: [{ ...member("Alice"), verified: true }] };
  assert.equal(status(declined), "! Declined");
  assert.deepEqual(notes(declined), ["Declined by Alice."]);
  const both = { ...declined, declined: [...declined.declined, member("Bob")] };
  assert.deepEqual(notes(both), ["Declined by Alice. The server reports: declined by Bob."]);
  assert.equal(status({ ...declined, acknowledged: { person: "bob", by: "cover" } }), "Read");
});

test("an acknowledgement of a notice is a failure until that person reads the text", () => {
  const notice = { lane: "stat", acknowledged: { person: "alice", name: "Alice", by: "recipient", notice_only: true } };
  assert.equal(status(notice), "! Acknowledged without the text");
  assert.deepEqual(notes(notice), ["Alice saw only a notice, not your text. Call them."]);
  assert.equal(status({ ...notice, state: "read" }), "Read");
  assert.equal(
    status({ ...notice, ...to("#icu", member("Alice", "sent"), member("Bob", "read")), state: "read" }),
    "! Acknowledged without the text",
  );
});

test("a STAT that ended without an answer says who ended it", () => {
  const closed = { time: at(9, 30) };
  assert.equal(status({ closed }), "! Closed");
  assert.deepEqual(notes({ closed }), ["Closed by an administrator without an acknowledgement, 09:30."]);
  assert.deepEqual(warningsOf(incoming({ closed, withdrawn: { reason: "cancelled", ...closed } })), ["Cancelled by its sender, 09:30."]);
});

test("a recalled message shows the worst outcome, and warns if it was or may be read", () => {
  const counts = { undelivered: 0, removed: 1, read: 1, unconfirmed: 1 };
  assert.equal(status({ recalled: { outcome: "cancelled" } }), "Never sent");
  assert.equal(status({ recalled: { outcome: "removed" } }), "Removed unread");
  assert.equal(status({ recalled: {} }), "! Not confirmed");
  assert.equal(status({ recalled: { outcome: "read", counts } }), "! Already read: 1 of 3");
  assert.equal(status({ recalled: { outcome: "read", counts, partial: true } }), "! Already read");
  assert.deepEqual(notes({ recalled: { outcome: "read", counts } }), [
    "It was read before you recalled it. If it matters, call.",
    "Until the recall is confirmed, the message may still be read.",
  ]);
  assert.deepEqual(notes({ recalled: { outcome: "removed" }, overdue: { told: [] } }), []);
});

test("the reader is warned of a message that is old, unverified or follows a gap", () => {
  const note = (members) => warningsOf(incoming(members)).join("|");
  assert.equal(note({}), "");
  assert.equal(note({ unauthenticated: true }), "Sender not verified. Call before you act on it.");
  assert.match(note({ recovered: true }), /a later correction may be missing/);
  assert.match(note({ overtaken: "stat", overtaken_elsewhere: true }), /before a STAT in your conversation with Alice Ng\./);
  assert.equal(note({ overtaken: "stat" }), "Out of order: written before a STAT above. Check that it still applies.");
  assert.equal(note({ missing: true }), "An earlier message is missing. Ask the sender.");
  assert.equal(note({ claimed: at(7) }), "May be old: written 07:00 by the sender's clock.");
  assert.equal(
    note({ late: true, written: at(23, 50, 1), received: at(6, 5) }),
    "Late: written Yesterday, 23:50, received 06:05. Check that it still applies.",
  );
});

test("the user learns that their answer to a STAT did not count", () => {
  assert.deepEqual(warningsOf(stat({ acknowledged: { unsent: "refused" } })), [
    "Your acknowledgement could not be passed on. Reply or call.",
  ]);
  assert.deepEqual(warningsOf(stat({ declined_here: { unsent: "unavailable" } })), [
    "Your decline could not be passed on. Call the sender.",
  ]);
  assert.deepEqual(warningsOf(stat({ declined_here: { unsent: "queued" } })), []);
});

test("a message says where it comes from, and in which capacity", () => {
  const role = { chat: "%cardio", name: "Cardiology" };
  assert.deepEqual(labelsOf(incoming()), []);
  assert.deepEqual(labelsOf(incoming({ sealing: "gateway", non_member: true })), ["Automated message", "Not in this team"]);
  assert.deepEqual(labelsOf(incoming({ sealing: "plain" })), ["Not encrypted"]);
  assert.deepEqual(labelsOf(incoming({ sealing: "plain", cover: {} })), ["Notice from the Wardpost service"]);
  assert.deepEqual(labelsOf(outgoing({ acknowledged: { by: "delivery" } })), ["Their device cannot acknowledge"]);
  assert.equal(capacityOf(incoming({ addressed: role })), "For Cardiology");
  assert.equal(capacityOf(incoming({ as_role: role, as_cover: true })), "As cover for Cardiology");
});

test("a STAT that a restore may have stopped says so in place of its covers", () => {
  assert.deepEqual(notes({ lane: "stat", state: "delivered", overdue: { told: [], dismissed: false, restored: true } }), [
    "Not acknowledged. The service was restored, and may no longer escalate it.",
  ]);
});

test("the list shows a STAT that a reader has acknowledged as that, whatever became of the recipient's copy", () => {
  const brief = (state, answer) =>
    shown(
      briefStatusOf(
        outgoing({ lane: "stat", state, acknowledged: { person: "priya", name: "Priya", by: "cover", verified: true, ...answer } }),
      ),
    );
  for (const state of ["refused", "expired", "sent", "delivered"]) assert.equal(brief(state), "Cover acknowledged");
  assert.equal(brief("delivered", { by: "recipient" }), "Acknowledged");
  assert.equal(brief("delivered", { verified: undefined }), "Reported as acknowledged");
  assert.equal(brief("refused", { notice_only: true }), "! Acknowledged without the text");
  assert.equal(brief("delivered", { by: "delivery" }), "Delivered");
});

test("a teammate's acknowledgement does not hide that an outsider lacks the STAT", () => {
  const acknowledged = { person: "gus", by: "recipient", verified: true };
  const taken = (state) => outgoing({ lane: "stat", acknowledged, ...to("#icu", { person: "dan", state, outsider: true }) });
  assert.equal(shown(briefStatusOf(taken("sent"))), "! Not delivered to dan");
  assert.deepEqual(warningsOf(taken("delivered")), ["Not read by dan. Outside the team it is only urgent, so call."]);
  assert.deepEqual([shown(briefStatusOf(taken("read"))), warningsOf(taken("read"))], ["Acknowledged", []]);
});
