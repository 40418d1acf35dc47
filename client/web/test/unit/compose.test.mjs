// What the composer says about a reply, and what sending it does.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming, outgoing, stat } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("conversation/compose", "conversation/audience", "device/device");
const { afterFailure, afterQuickReply, afterWriting, DeviceError, EMPTY, hintsOf, isWorthKeeping, placeholderOf, planOf, quickRepliesOf } =
  app;

const ALICE = { chat: "@alice", name: "Alice Ng" };
const BOB = { chat: "@bob", name: "Bob Roy" };
const LAB = { chat: "@lab", name: "Laboratory", automated: true };
const fromBob = (members) => stat({ from: "bob", from_name: "Bob Roy", ...members });

/** A conversation in which these STAT messages have been on screen. */
function showing(shown, members) {
  return { chat: "@alice", newest: shown.at(-1)?.key ?? 1, awaitsReply: true, shown, pagers: [], name: "Alice Ng", lookup: {}, ...members };
}
const inTeam = (shown, pagers = []) => showing(shown, { chat: "#icu", pagers });
const type = (text, context, draft = EMPTY) => ({ ...draft, ...afterWriting(draft, context, { text }) });
const tap = (text, context, draft = EMPTY) => ({ ...draft, ...afterQuickReply(draft, context, text) });
const answers = (draft, context, choice = "acknowledge") =>
  planOf(draft, context, choice).answers.map(({ request, key }) => `${request} ${key}`);

function hints(draft, context) {
  const { audience, stat, pagers } = hintsOf(draft, context);
  return [audience.line, audience.holder?.phrase, stat, ...pagers.map(({ phrase }) => phrase)]
    .filter(Boolean)
    .map((phrase) => phrase.join("").replace(/[\u2068\u2069]/g, ""));
}

test("under an open STAT, the user's choice decides and the words never do", () => {
  const context = showing([stat()]);
  assert.deepEqual(hints(EMPTY, context), ["This answers the STAT from Alice Ng."]);
  for (const draft of ["Coming", "Busy", "Sorry, I cannot come"].map((text) => type(text, context))) {
    assert.deepEqual(planOf(draft, context), { problem: "Choose “Send and take it” or “Send and pass it on”." });
    assert.deepEqual([answers(draft, context), answers(draft, context, "decline")], [["acknowledge 1"], ["decline 1"]]);
  }
});

test("a STAT that cannot be declined is not said to be passed on", () => {
  const context = showing([stat({ declinable: undefined })]);
  assert.equal(hintsOf(EMPTY, context).choice.labels.decline, "Send without taking it");
  assert.deepEqual(answers(type("Busy", context), context, "decline"), []);
});

test("a quotation answers only its own STAT", () => {
  const context = showing([stat({ key: 1 }), stat({ key: 2 })], { newest: 3 });
  const quoting = (key) => type("Yes", context, { ...EMPTY, ...app.afterQuoting(context, incoming({ key })) });
  assert.deepEqual(answers(quoting(1), { ...context, lookup: { key: 1 } }), ["acknowledge 1"]);
  assert.deepEqual(answers(quoting(3), { ...context, lookup: { key: 3 } }), []);
  assert.deepEqual(hints(quoting(3), context), ["This message does not answer the STAT from Alice Ng."]);
});

test("an answer below a message that is out of order quotes it, until the user removes that", () => {
  const context = showing([], { newest: 2, last: incoming({ key: 2, overtaken: "urgent" }), lookup: { key: 2 } });
  for (const draft of [type("Yes", context), tap("Received", context)]) {
    const { reply_to, quote } = planOf(draft, context).request;
    assert.deepEqual([reply_to, quote], [2, true]);
    assert.equal(type("Yes, 10", context, { ...draft, ...app.afterQuoting(context) }).quote, undefined);
  }
  for (const other of [{ last: incoming({ key: 2 }) }, { shown: [stat()] }, { pagers: [BOB] }, { newest: 3 }])
    assert.equal(type("Yes", { ...context, ...other }).quote, undefined);
});

test("the writer of a STAT to a team is told that an outsider gets it only as urgent", () => {
  assert.match(hints({ ...EMPTY, lane: "stat" }, inTeam([], [BOB]))[0], /^Bob Roy .* but only as urgent/);
});

test("a reply does not acknowledge a STAT that has not been on screen", () => {
  const context = showing([], { newest: 7 });
  assert.deepEqual(hints(EMPTY, context), []);
  assert.deepEqual(answers(type("Coming", context), context), []);
});

test("a reply does not acknowledge a STAT that arrived while it was being written", () => {
  const later = showing([stat({ key: 1 }), stat({ key: 2 })]);
  const begun = type("Com", showing([stat({ key: 1 })]));
  assert.deepEqual(answers(type("Coming", later, begun), later), ["acknowledge 1"]);

  const first = showing([stat({ key: 2 })]);
  const chatter = type("Lunch?", first, type("Lun", showing([])));
  assert.deepEqual(hints(chatter, first), []);
  assert.deepEqual(answers(chatter, first), []);
});

test("a reply that is deleted and begun again is about the STAT messages on screen now", () => {
  const later = showing([stat({ key: 1 }), stat({ key: 2 })]);
  const deleted = type("", later, type("Lun", showing([], { newest: 0 })));
  assert.match(hints(deleted, later)[0], /^This answers 2 STAT messages/);
  assert.deepEqual(answers(type("Coming", later, deleted), later), ["acknowledge 1", "acknowledge 2"]);
});

test("a reply does not take back a decline", () => {
  const context = showing([stat({ declined_here: { time: at(9) } })]);
  assert.deepEqual(hints(EMPTY, context), []);
  assert.deepEqual(answers(type("Try Dr Roy", context), context), []);
});

test("in a team, a reply answers and reaches only the last person who paged", () => {
  const context = inTeam([fromBob({ key: 1 }), stat({ key: 2 }), fromBob({ key: 3 })], [ALICE, BOB]);
  const draft = type("On my way", context);
  assert.deepEqual(hints(draft, context), [
    "This answers 2 STAT messages from Bob Roy.",
    "Bob Roy is outside this team and also gets your reply.",
  ]);
  assert.deepEqual(answers(draft, context), ["acknowledge 1", "acknowledge 3"]);
  assert.deepEqual(planOf(draft, context, "acknowledge").request.also, ["bob"]);
});

test("a reply does not pass to another person's STAT when a colleague answers the one that it was about", () => {
  const draft = type("On my way", inTeam([stat({ key: 1 }), fromBob({ key: 2 })], [ALICE, BOB]));
  const later = { ...inTeam([stat({ key: 1 })], [ALICE, BOB]), newest: 2 };
  assert.deepEqual(answers(draft, later), []);
  assert.deepEqual(planOf(draft, later).request.also, ["bob"]);
});

test("a notice about a STAT counts as its writer's", () => {
  const notice = stat({ key: 2, from: "wardpost", cover: { sender: BOB, to: { chat: "#icu" }, time: at(9) } });
  const context = inTeam([fromBob({ key: 1 }), notice]);
  assert.deepEqual(answers(type("Coming", context), context), ["acknowledge 1", "acknowledge 2"]);
});

test("Team only keeps a reply from the pager, and leaves their STAT open", () => {
  const context = inTeam([stat()], [ALICE]);
  const draft = { ...type("Who is nearest?", context), teamOnly: true };
  assert.deepEqual(hints(draft, context), [
    "This message does not answer the STAT from Alice Ng.",
    "Alice Ng is outside this team and does not get your reply.",
  ]);
  assert.deepEqual(answers(draft, context), []);
  assert.deepEqual(planOf(draft, context).request.also, []);
});

test("Team only still acknowledges a member's STAT, because the member gets the reply", () => {
  const context = inTeam([stat()], [BOB]);
  assert.deepEqual(answers({ ...type("Coming", context), teamOnly: true }, context), ["acknowledge 1"]);
});

test("without a STAT or a thread, every person who paged the team gets the reply, and no system does", () => {
  const context = inTeam([], [ALICE, LAB, BOB]);
  assert.equal(hints(EMPTY, context)[1], "Laboratory is a system and does not get replies.");
  assert.deepEqual(planOf(type("Seen", context), context).request.also, ["alice", "bob"]);
  assert.equal(hintsOf(EMPTY, context).offersTeamOnly, true);
  assert.equal(hintsOf(EMPTY, inTeam([], [LAB])).offersTeamOnly, false);
});

/** Alice and Bob have paged the team, and the device has named the thread of Alice's page for the message `key`. */
function inTeamThread(key, pagers = [ALICE]) {
  const thread = { page: incoming({ chat: "#icu" }), reply_to: key ?? 1, people: [], to_people: false, pagers };
  return { ...inTeam([], [BOB, ALICE]), lookup: { key }, thread };
}
function teamRoute(draft, context) {
  const { also, reply_to, personal } = planOf(type("4 units", context, draft), context, "acknowledge").request;
  return [also, reply_to, personal];
}

test("a team reply continues one page, and names the pagers who do not get it", () => {
  const context = inTeamThread();
  assert.deepEqual(teamRoute(EMPTY, context), [["alice"], 1, false]);
  assert.equal(hints(EMPTY, context)[1], "Not to Bob Roy. To answer them, quote their page.");
  assert.deepEqual(teamRoute({ ...EMPTY, teamOnly: true }, context), [[], undefined, true]);
  const stale = { ...context, shown: [fromBob({ key: 2 })], newest: 2 };
  assert.deepEqual(teamRoute(EMPTY, stale), [["bob"], undefined, true]);
});

test("a quoted correction reaches the page's sender and the cover who took it", () => {
  const context = inTeamThread(3, [ALICE, { chat: "@hal" }]);
  const draft = { ...EMPTY, ...app.afterQuoting(context, outgoing({ key: 3, from: "me" })) };
  assert.deepEqual(teamRoute(draft, context), [["alice", "hal"], 3, false]);
});

test("a draft moves to the cover with its priority, but answers and overwrites nothing there", () => {
  const draft = { ...EMPTY, text: "Bed 2 arrest", lane: "stat", quote: 7 };
  const { request, answers } = planOf(app.afterMoving(draft, EMPTY), showing([stat()]));
  assert.deepEqual([request.text, request.lane, request.reply_to, answers], ["Bed 2 arrest", "stat", undefined, []]);
  assert.equal(app.afterMoving(draft, { ...EMPTY, text: "Bed 9" }), undefined);
});

const [MIRA, OTTO, SAM] = ["Mira", "Otto", "Sam"].map((name) => ({ person: name.toLowerCase(), name }));

/** The user has paged a role, and the thread's last message has the key 5. */
function inThread(holder, members) {
  const thread = { page: outgoing({ chat: "%cardio" }), reply_to: 5, people: [OTTO, MIRA], to_people: true, ...members };
  const role = { chat: "%cardio", name: "Cardiology", holder };
  return showing([], { chat: role.chat, name: role.name, newest: 5, lookup: { newest: 5 }, thread, role });
}
function route(draft, context) {
  const { to, people, reply_to, quote, personal } = planOf({ ...draft, text: "Yes" }, context).request;
  return [people ?? to, reply_to, quote, personal];
}

test("a follow-up goes to exactly the people who are named, and one tap adds the new holder", () => {
  const context = inThread(SAM);
  assert.deepEqual(hints(EMPTY, inThread(MIRA)), ["To Otto, Mira, about “Bed 4 has chest pain”"]);
  assert.equal(hints(EMPTY, context)[1], "Sam holds Cardiology now, and does not get this.");
  assert.deepEqual(route(EMPTY, context), [["otto", "mira"], 5, false, false]);
  const draft = { ...EMPTY, added: hintsOf(EMPTY, context).audience.holder.person };
  assert.match(hints(draft, context)[0], /^To Otto, Mira, Sam,/);
  assert.deepEqual(route(draft, context)[0], ["otto", "mira", "sam"]);
  assert.deepEqual(route(draft, inThread(SAM, { page: outgoing({ key: 2 }) }))[0], ["otto", "mira"], "not for another page");
});

test("until somebody writes back, a follow-up is for whoever holds the role", () => {
  const context = inThread(SAM, { people: [MIRA], to_people: false });
  assert.deepEqual(hints(EMPTY, context), [
    "To Cardiology (Sam), about “Bed 4 has chest pain”",
    "Sam holds Cardiology now, and has not seen this page.",
  ]);
  assert.deepEqual(route(EMPTY, context), ["%cardio", 5, false, false]);
});

test("a new page and a STAT go to the address, and say so", () => {
  const context = inThread(SAM);
  const drafts = [
    { ...EMPTY, ...app.afterOpening(EMPTY, true) },
    { ...EMPTY, lane: "stat" },
  ];
  assert.deepEqual(
    drafts.flatMap((draft) => hints(draft, context)),
    ["New page, to Cardiology (Sam)", "New STAT to Cardiology (Sam)"],
  );
  for (const draft of drafts) assert.deepEqual(route(draft, context), ["%cardio", undefined, undefined, true]);
  assert.deepEqual(app.afterOpening(type("Yes", context), true), {}, "a draft stays a follow-up");
});

test("a draft keeps its thread when a later message comes, and waits until its people are named", () => {
  const context = inThread(MIRA);
  const draft = type("Yes", context);
  const later = { ...context, newest: 6, question: 6 };
  assert.equal(app.answeredKey({ ...draft, subject: app.settledSubject(draft, context) }, later), 5);
  assert.equal(app.answeredKey(EMPTY, later), 6);
  assert.equal(app.settledSubject(draft, later), undefined);
  assert.equal(planOf(draft, { ...context, lookup: undefined }), undefined);
  assert.equal(planOf({ ...draft, quote: 3 }, context), undefined);
  assert.deepEqual(route({ ...draft, quote: 3 }, { ...context, lookup: { key: 3 } }), [["otto", "mira"], 3, true, false]);
});

test("a routine follow-up warns of people who are off duty, except the holder", () => {
  const context = inThread(MIRA);
  const warning = (lane) => app.offDutyHint(hintsOf(EMPTY, context).audience, lane, ["otto", "mira"], context.role)?.join("");
  assert.deepEqual(["routine", "urgent"].map(warning), ["Otto is off duty, so this does not ring unless it is urgent.", undefined]);
});

test("a follow-up to an open STAT warns while a cover is yet to be rung", () => {
  const warns = (members, lane = "routine") => {
    const page = { closable: true, planned: [MIRA, { person: "desk" }], ...members };
    return app.coverHint({ thread: { page, people: [MIRA] } }, lane) !== undefined;
  };
  assert.deepEqual([warns(), warns({}, "stat"), warns({ closable: undefined }), warns({ planned: [MIRA] })], [true, false, false, false]);
});

test("quick replies are offered for somebody else's message until the user writes something", () => {
  const context = showing([]);
  assert.deepEqual(quickRepliesOf(EMPTY, context), { chosen: "", affected: undefined });
  assert.equal(quickRepliesOf(type("On my", context), context), undefined);
  assert.equal(quickRepliesOf({ ...tap("Received", context), picture: "jpeg" }, context), undefined);
  assert.equal(quickRepliesOf(EMPTY, showing([], { awaitsReply: false })), undefined);
});

test("a quick reply fills the field, and a second tap empties it", () => {
  const context = showing([stat()]);
  const draft = tap("On my way", context);
  assert.equal(draft.text, "On my way");
  assert.equal(quickRepliesOf(draft, context).chosen, "On my way");
  assert.equal(tap("On my way", context, draft).text, "");
});

test("after another STAT, a quick reply must be chosen again to answer it", () => {
  const [first, later] = [showing([stat({ key: 1 })]), showing([stat({ key: 1 }), stat({ key: 2 })])];
  const draft = tap("On my way", first);
  assert.equal(quickRepliesOf(draft, later).chosen, "");
  assert.notEqual(quickRepliesOf(draft, later).affected, quickRepliesOf(draft, first).affected);
  assert.deepEqual(answers(draft, later), ["acknowledge 1"]);
  assert.deepEqual(answers(tap("On my way", later, draft), later), ["acknowledge 1", "acknowledge 2"]);
});

test("a quick reply must also be chosen again when a colleague answers its STAT and another person's remains", () => {
  const draft = tap("On my way", inTeam([stat({ key: 1 }), fromBob({ key: 2 })]));
  const later = { ...inTeam([stat({ key: 1 })]), newest: 2 };
  assert.equal(quickRepliesOf(draft, later).chosen, "");
  assert.deepEqual(answers(tap("On my way", later, draft), later), ["acknowledge 1"]);
});

test("a message goes to the open conversation, trimmed, with its priority and photo", () => {
  const draft = { ...EMPTY, text: " Bed 4\n", lane: "stat", picture: "jpeg" };
  const rest = { text: "Bed 4", lane: "stat", photo: "jpeg", personal: true, ends_draft: true };
  assert.deepEqual(planOf(draft, showing([])).request, { to: "alice", ...rest });
  assert.deepEqual(planOf(draft, showing([], { chat: "%cardio" })).request, { to: "%cardio", ...rest });
  assert.deepEqual(planOf(draft, inTeam([])).request, { team: "icu", also: [], ...rest });
});

test("blank text is not sent, nor a caption whose photo is not ready", () => {
  const context = showing([stat()]);
  assert.equal(planOf(type(" \n", context), context), undefined);
  assert.equal(planOf({ ...type("The wound", context), scaling: {} }, context), undefined);
  assert.equal(planOf({ ...EMPTY, picture: "jpeg" }, context, "acknowledge").request.photo, "jpeg");
});

test("a text may have 65,536 bytes", () => {
  const context = showing([stat()]);
  const longest = "é".repeat(32_768);
  assert.equal(planOf(type(longest, context), context, "acknowledge").request.text, longest);
  assert.deepEqual(planOf(type(`${longest}.`, context), context), { problem: "This message is too long. Send it in parts." });
});

test("a message that was not stored returns to the field, and still answers only the earlier STAT", () => {
  const later = showing([stat({ key: 1 }), stat({ key: 2 })]);
  const unsent = { ...type("Coming", showing([stat({ key: 1 })])), lane: "urgent", picture: "jpeg", teamOnly: true };
  const draft = afterFailure(unsent, type("in 5", later), new DeviceError("no-space", ""));
  assert.deepEqual([draft.text, draft.lane, draft.picture, draft.teamOnly], ["Coming\nin 5", "urgent", "jpeg", true]);
  assert.equal(draft.problem, "Not sent. Storage on this device is full. Free some space, then try again.");
  assert.deepEqual(answers(draft, later), ["acknowledge 1"]);
});

test("after a restart, the app does not claim that the message was not sent", () => {
  const { problem } = afterFailure({ ...EMPTY, text: "Coming" }, EMPTY, new DeviceError("closed", ""));
  assert.equal(problem, "Wardpost had to restart. Send this again only if it is not shown above.");
});

test("text and photos are kept as a draft, but a quick reply is not", () => {
  assert.equal(isWorthKeeping({ text: "Bed 4" }), true);
  assert.equal(isWorthKeeping({ text: "", picture: "jpeg" }), true);
  assert.equal(isWorthKeeping({ text: " " }), false);
  assert.equal(isWorthKeeping({ text: "On my way" }), false);
});

test("the empty field names the priority", () => {
  const drafts = [{ lane: "routine" }, { lane: "urgent" }, { lane: "stat" }, { lane: "stat", picture: "jpeg" }];
  assert.deepEqual(drafts.map(placeholderOf), ["Message", "Urgent message", "STAT message", "Caption"]);
});
