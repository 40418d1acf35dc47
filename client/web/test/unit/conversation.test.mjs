// What a conversation shows and offers: each message, its recipients, and their order.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, chat, incoming, member, OFFSET_TO_NOON, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("conversation/message", "conversation/recipients", "conversation/entries", "call/callee", "text");
app.setClockOffset(OFFSET_TO_NOON);

const appearance = (message, members) => app.appearanceOf(message, { stuck: false, inherited: false, follows: false, ...members });
const overdue = (members) => outgoing({ lane: "stat", overdue: { told: [], dismissed: false, ...members } });

test("recall is offered for the user's own messages, once", () => {
  assert.equal(app.actionsOf(outgoing({ state: "waiting" }), true).recall, true);
  assert.equal(app.actionsOf(outgoing({ state: "read" }), true).recall, true);
  assert.equal(app.actionsOf(outgoing({ recalled: { time: at(10) } }), true).recall, false);
  assert.equal(app.actionsOf(incoming(), true).recall, false);
});

test("offline, only a queued message is recalled at once", () => {
  assert.equal(app.recallMustWait(outgoing(), false), true);
  assert.equal(app.recallMustWait(outgoing({ state: "waiting" }), false), false);
  assert.equal(app.recallMustWait(outgoing(), true), false);
  assert.equal(app.recallMustWait(outgoing(), undefined), false);
});

test("sending without encryption is offered only if that is why the message failed", () => {
  const offers = (members) => appearance(outgoing({ state: "refused", ...members })).offersPlain;
  assert.equal(offers({ error: "not-encrypted" }), true);
  assert.equal(offers({ error: "no-device" }), false);
  assert.equal(offers({ error: "not-encrypted", recalled: {} }), false);
});

test("an urgent message that stays queued says to call, unless it reached their phone directly", () => {
  const queued = outgoing({ lane: "urgent", state: "waiting" });
  assert.equal(app.isPressing(queued), true);
  for (const change of [{ lane: "routine" }, { state: "sent" }, { direct: true }])
    assert.equal(app.isPressing({ ...queued, ...change }), false);
  assert.deepEqual(appearance(queued, { stuck: true }).warnings, ["Not sent yet. If it is urgent, call."]);
});

test("an overdue STAT offers the recipient's number, or else that of the latest cover who has one", () => {
  const told = [{ chat: "@bob", phone: "2001" }, { chat: "@eve", phone: "2002" }, { chat: "@kim" }];
  assert.deepEqual(app.calleeOf(overdue({ told, phone: "4711" })), { number: "4711" });
  assert.deepEqual(app.calleeOf(overdue({ told })), { number: "2002", cover: told[1] });
  assert.deepEqual(appearance(overdue({ phone: "4711" })).warnings, ["Not acknowledged. No cover was told."]);
  assert.equal(appearance(overdue()).warningTone, "failed");
});

test("an overdue STAT without a number says what to do instead", () => {
  assert.equal(appearance(overdue()).warnings.at(-1), "No telephone number is listed. Ask your hospital's switchboard.");
  assert.match(appearance({ ...overdue(), group: {} }).warnings.at(-1), /^A group has no telephone number/);
});

test("whoever acknowledged without the text is the one to call", () => {
  const { reader, warnings } = appearance({ ...overdue(), acknowledged: { person: "bob", by: "cover", notice_only: true } });
  assert.equal(reader.person, "bob");
  assert.doesNotMatch(warnings.join(), /No telephone number/);
});

test("messages of an earlier holder of the username are marked", () => {
  assert.deepEqual(appearance(incoming(), { inherited: true }).warnings, ["From somebody else, who had this username before."]);
  assert.deepEqual(appearance(outgoing(), { inherited: true }).warnings, ["To somebody else, who had this username before."]);
});

test("in a team, the sender is named above their first message in a row, and whenever they write for a role", () => {
  const inTeam = incoming({ chat: "#icu" });
  assert.equal(appearance(inTeam).showsSender, true);
  assert.equal(appearance(inTeam, { follows: true }).showsSender, false);
  assert.equal(appearance({ ...inTeam, as_role: { chat: "%cardio" } }, { follows: true }).showsSender, true);
  assert.equal(appearance(incoming()).showsSender, false);
  assert.equal(appearance(outgoing({ chat: "#icu" })).showsSender, false);
});

test("a STAT says who acknowledged it, but delivery to a system or a refused answer is no acknowledgement", () => {
  const line = (members) =>
    app.acknowledgementOf(
      stat({ acknowledged: { person: "bob", name: "Bob", by: "recipient", time: at(9, 2), verified: true, ...members } }),
    );
  assert.equal(line({}).join(""), "Acknowledged by Bob, 09:02");
  assert.equal(line({ by: "cover", name: undefined }).join(""), "Acknowledged by bob (cover), 09:02");
  assert.equal(line({ verified: undefined }).join(""), "The server reports: acknowledged by Bob, 09:02");
  assert.equal(line({ unsent: "queued" }), "queued");
  assert.equal(line({ unsent: "refused" }), undefined);
  assert.equal(line({ by: "delivery" }), undefined);
});

test("Decline is offered until the user has declined, and again if that could not be passed on", () => {
  const seen = (message) => [app.declineOf(message)?.text, app.offersDecline(message)];
  const declined = (unsent) => stat({ declined_here: { time: at(9, 2), unsent } });
  assert.deepEqual(seen(stat()), [undefined, true]);
  assert.deepEqual(seen(stat({ declinable: undefined })), [undefined, false]);
  assert.deepEqual(seen(declined("queued")), ["Decline queued", false]);
  assert.deepEqual(seen(declined()), ["You declined, 09:02", false]);
  assert.deepEqual(seen(declined("unavailable")), [undefined, true]);
});

test("the status opens a list if there can be several recipients", () => {
  const lists = (members) => appearance(outgoing(members)).listsRecipients;
  const people = [member("Ann", "sent"), member("Bob", "sent")];
  assert.deepEqual([{}, { people }, { planned: people }, { told: [] }].map(lists), [false, true, true, true]);
  assert.equal(lists({ people, recalled: { people } }), true);
  assert.equal(lists({ people, recalled: { people: people.slice(1) } }), false);
});

test("recipients who have not seen a message are listed first, with the reason", () => {
  const people = [
    member("Ann", "read", { outsider: true }),
    member("Bob", "sent", { warning: "unreachable" }),
    member("Cy", "delivered"),
    member("Di", "refused", { error: "mailbox-full" }),
  ];
  const rows = (message, peer) => app.recipientsOf(message, peer).map((each) => [each.name, ...app.notesOn(each)].join(": "));
  assert.deepEqual(rows(outgoing({ chat: "#icu", people }), { chat: "#icu" }), [
    "Di: Their mailbox is full.",
    "Bob: All devices are offline and cannot be woken.",
    "Cy",
    "Ann: Not in this team. They paged it, or were given its page.",
  ]);
  assert.deepEqual(rows(outgoing({ warning: "locked" }), { chat: "@alice", name: "Alice Ng" }), ["Alice Ng: All devices are locked."]);
});

test("covers whom a STAT has not reached may get it until it is acknowledged or closed", () => {
  const [ann, bob, cy] = ["Ann", "Bob", "Cy"].map((name) => member(name, "sent"));
  const message = outgoing({ lane: "stat", planned: [ann, bob, cy], people: [ann], told: [{ chat: "@bob" }] });
  assert.deepEqual(app.standbyOf(message), { heading: "May get it if nobody acknowledges", people: [cy] });
  for (const change of [{ acknowledged: {} }, { closed: {} }, { lane: "urgent" }])
    assert.equal(app.standbyOf({ ...message, ...change }).heading, "Could read it only if it went on to them");
});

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

test("a change to a group that arrives late stands before the messages that followed it", () => {
  const messages = [
    incoming({ key: 1, text: "before", time: at(9) }),
    incoming({ key: 2, text: "after", time: at(11) }),
    incoming({ key: 3, text: "Bob joined", time: at(10), change: "add" }),
    incoming({ key: 4, text: "late", time: at(8) }),
  ];
  assert.deepEqual(timeline(messages), ["Today", "before", "Bob joined", "after", "late"]);
});

test("the button that scrolls down names what is unread", () => {
  assert.deepEqual([[], [incoming()], [incoming(), incoming()], [incoming(), stat()]].map(app.jumpLabel), [
    "Newest",
    "1 unread message",
    "2 unread messages",
    "Unread STAT",
  ]);
});

test("a conversation awaits a reply if a person wrote last, and that message is loaded", () => {
  const answerable = (...loaded) => app.endingOf(chat(loaded.at(-1)), loaded).answerable;
  assert.equal(answerable(incoming()), true);
  assert.equal(answerable(incoming(), outgoing({ key: 2, change: "add" })), true);
  assert.equal(answerable(incoming(), outgoing({ key: 2 })), false);
  assert.equal(answerable(incoming({ sealing: "gateway" })), false);
  assert.deepEqual(app.endingOf(chat(incoming({ key: 90 })), [incoming({ key: 5 })], 5), { newest: 90, behind: true, answerable: false });
  assert.deepEqual(app.endingOf(undefined, []), { newest: 0, behind: false, answerable: false });
});

test("a STAT that its sender closed says so calmly, and a closing that failed warns", () => {
  const closed = { time: at(9, 30), by: "sender" };
  assert.equal(app.closureOf(outgoing({ lane: "stat", closed })), "You closed it, 09:30");
  assert.equal(app.closureOf(stat({ closed })), "Closed by its sender, 09:30. It needs no answer.");
  assert.deepEqual(appearance(stat({ closed })).warnings, []);
  assert.equal(app.closureOf(stat({ closed: { time: at(9, 30) } })), undefined);
  assert.deepEqual(appearance(outgoing({ lane: "stat", closing: { unsent: "unavailable" } })).warnings, [
    "Not closed: the service is too old for that. It still escalates, so call the help desk.",
  ]);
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
  assert.match(app.textOf(stat({ cover })), /^otto has not acknowledged/);
});

test("the number of somebody who has left is not offered", () => {
  const desk = { chat: "#desk", phone: "4000" };
  const error = "unknown-recipient";
  assert.deepEqual(app.calleeOf({ ...overdue({ told: [desk], phone: "4203" }), error }), { number: "4000", cover: desk });
  assert.equal(app.calleeOf({ ...overdue({ phone: "4203" }), error }), undefined);
  assert.equal(app.calleeOf(outgoing({ delayed: { phone: "4203" }, error })), undefined);
});

test("a conversation opens at a correction, not at the page that it replaces", () => {
  const withdrawn = { reason: "replaced", time: at(9) };
  const opens = (...unread) => app.openingOf(unread)?.key;
  assert.equal(opens(stat({ key: 1, withdrawn }), stat({ key: 2 })), 2);
  assert.equal(opens(stat({ key: 1, withdrawn }), incoming({ key: 2, lane: "urgent" })), 2);
  assert.equal(opens(stat({ key: 1, withdrawn })), 1);
  assert.equal(opens(incoming({ key: 1 }), incoming({ key: 2, unreached: true }), stat({ key: 3 })), 3);
  assert.equal(opens(incoming({ key: 1 }), incoming({ key: 2, unreached: true })), 2);
  assert.equal(opens(), undefined);
  assert.equal(app.jumpLabel([stat({ withdrawn })]), "1 unread message");
});

test("a message can be answered and forwarded, except a notice, a withdrawn page and what is written in a group", () => {
  const offers = (members, writable = true) =>
    Object.entries(app.actionsOf(incoming(members), writable)).flatMap(([name, is]) => (is ? name : []));
  assert.deepEqual(offers({}), ["reply", "forward"]);
  assert.deepEqual(offers({ chat: "#group-22222222222222" }), ["reply"]);
  assert.deepEqual(offers({ withdrawn: { reason: "replaced" } }), ["reply"]);
  assert.deepEqual([offers({ from: "wardpost" }), offers({ recalled: {} }), offers({}, false)], [[], [], []]);
});

test("a quotation says what is wrong with its message, repeats no outdated text and cuts no word", () => {
  const shown = (members) => Object.values(app.quotationOf({ from: "bob", key: 1, text: "Give 10 mg", ...members })).filter(Boolean);
  assert.deepEqual(shown({}), ["bob", "Give 10 mg"]);
  assert.deepEqual(shown({ key: undefined }), ["bob", "This message is not on this device"]);
  assert.deepEqual(shown({ recalled: true, mine: true }), ["You", "This message was recalled"]);
  assert.deepEqual(shown({ withdrawn: true }), ["bob", "This message was replaced or cancelled"]);
  assert.deepEqual(shown({ unauthenticated: true }), ["bob", "Sender not verified", "Give 10 mg"]);
  assert.equal(shown({ text: `${"a".repeat(77)} 1000 mg` })[1], `${"a".repeat(77)} …`);
});

test("in a person's conversation, anybody else's message names its writer", () => {
  assert.equal(appearance(incoming({ from: "bob" })).showsSender, true);
  assert.equal(appearance(incoming({ to: [{ person: "me" }, { person: "bob" }] })).showsSender, true);
});

test("a second taker is added below the first, and only a STAT that nobody awaits has ended", () => {
  const [bob, eve] = [
    { person: "bob", time: at(9, 2), verified: true },
    { person: "eve", time: at(9, 3) },
  ];
  const taken = stat({ acknowledged: { ...eve, by: "recipient" }, takers: [bob, eve], done: { ...bob, time: at(9, 9) } });
  assert.deepEqual(
    app.answersOf(taken).map((phrase) => phrase.join("")),
    ["Acknowledged by bob, 09:02", "The server reports: acknowledged by eve, 09:03", "Marked done by bob, 09:09"],
  );
  const ended = [taken, { ...taken, acknowledgeable: false }, outgoing({ lane: "stat" }), { ...overdue(), acknowledged: bob }];
  assert.deepEqual(
    ended.map((message) => appearance(message).ended),
    [false, true, false, false],
  );
});

test("the sender of a forwarded page sees who has not read it, until it is done", () => {
  const forwards = [
    { person: "bob", read: true },
    { person: "cy", read: false },
  ];
  assert.match(appearance(outgoing({ forwards })).warnings.join(), /^Not yet read by cy, to whom it was passed on/);
  assert.deepEqual(appearance(outgoing({ forwards, done: { person: "bob", time: at(10) } })).warnings, []);
});

test("a copy says who vouches for it and where to get its correction, and when it was written", () => {
  const notes = (members) => appearance(incoming({ passed_by: { person: "bob" }, ...members })).warnings.join();
  assert.match(notes({ sealing: "gateway" }), /^Only bob vouches for this automated message/);
  assert.equal(notes({ sealing: "gateway", unauthenticated: true }), "Sender not verified. Call before you act on it.");
  assert.match(notes({ withdrawn: { reason: "replaced", time: at(10) } }), /If the correction is not below, ask bob/);
  assert.equal(notes({ late: true }), "");
  assert.equal(
    app.passingOf(incoming({ passed_by: { person: "bob" }, written: at(9, 0, 1) })).join(""),
    "Passed on by bob. Written Yesterday, 09:00.",
  );
  assert.match(appearance(outgoing({ recalled: { outcome: "removed", copies: true } })).warnings.join(), /copies may remain/);
});
