// What Send as STAT carries of the earlier page.
import assert from "node:assert/strict";
import { test } from "node:test";

import { at, incoming, OFFSET_TO_NOON, outgoing } from "./examples.mjs";
import { load } from "./load.mjs";

const app = await load("page/carried", "text");
app.setClockOffset(OFFSET_TO_NOON);

const page = outgoing({ text: "Bed 4: septic", work: { actions: [] } });
const thread = (members) => ({ page, replies: [], later_reports: [], to: [], ...members });
const lines = (members, photos = 0) => app.historyOf(thread(members), photos).split("\n").slice(1, -1);

test("the heading is the page's beginning, and leaves room in a row for the new words", () => {
  assert.equal(app.headingOf(thread()), "Bed 4: septic (written 09:00)");
  assert.equal(app.historyOf(thread(), 0), "");
  const long = outgoing({ text: "Bed 4 Mrs Hurd:\nseptic since noon, has had only 1000 ml" });
  assert.equal(app.headingOf(thread({ page: long })), "Bed 4 Mrs Hurd: septic since noon, has had only … (written 09:00)");
  assert.equal(app.historyOf(thread({ page: long }), 0), `Earlier messages:\nMe, 09:00: ${long.text}\n[The newest text is at the top]`);
});

test("everybody's replies are carried with their writers, times and quotations", () => {
  const replies = [
    incoming({ text: "It is bed 14. Give morphine", written: at(9, 5), quote: { key: 1, text: page.text, implied: true } }),
    outgoing({ text: "Forwarded to Bob.", forwarded_to: [{ person: "bob", name: "Bob" }] }),
    outgoing({ text: "Given", written: at(9, 9), quote: { key: 2, from: "alice", text: "Give morphine" } }),
  ];
  assert.deepEqual(lines({ replies }), [
    "Me, 09:00: Bed 4: septic",
    "Alice Ng, 09:05: It is bed 14. Give morphine",
    'Me, 09:09, answering "Give morphine": Given',
  ]);
});

test("a later report is carried, and the heading points to it", () => {
  const later_reports = [incoming({ from_name: "Lab", text: "K 4.2" })];
  assert.match(app.headingOf(thread({ later_reports })), /later report below/);
  assert.equal(lines({ later_reports }).at(-1), "Later report from Lab, 09:00: K 4.2");
});

test("a withdrawn text is not repeated, and neither a gap nor a doubt is hidden", () => {
  const replies = [
    incoming({ text: "40 units", withdrawn: { reason: "replaced" }, photo: {} }),
    incoming({ text: "", notice: "link" }),
    incoming({ text: "4 units", photo: {}, caution: { code: "check", text: "Check with the sender" } }),
  ];
  assert.deepEqual(lines({ replies }).slice(1), [
    "Alice Ng, 09:00: [withdrawn]",
    "Alice Ng, 09:00: [text is missing]",
    "Alice Ng, 09:00 [Check with the sender]: [photo] 4 units",
    "[1 photo left out]",
  ]);
  assert.match(lines({ replies }, 1).at(-1), /4 units$/);
});

test("a thread that is too long loses its oldest replies, and says so", () => {
  const replies = [1, 2, 3, 4].map((number) => incoming({ text: `${number} ${"ü ".repeat(7000)}` }));
  const carried = lines({ replies, later_reports: [incoming({ text: "K 4.2" })] });
  assert.ok(Buffer.byteLength(carried.join("\n")) < 60_000);
  assert.equal(carried[1], "[1 message left out here for lack of room: ask the sender]");
  assert.match(carried[2], /: 2 ü .* \[the rest is left out]$/);
  assert.match(carried.at(-1), /K 4.2$/);
});

test("a text is carried with its earlier heading and with what it crossed, but without a photo of an earlier heading", () => {
  const photo = { width: 1, height: 1 };
  const replies = [
    incoming({ text: "Give 40", photo, heading: { key: 1, text: "Bed 14: septic" } }),
    outgoing({ text: page.text, photo, correction: true }),
    incoming({ text: "Oxycodone 5 mg", crossed: { note: "Written before Alice Ng saw: RR 8" } }),
  ];
  assert.deepEqual(app.photosOf(thread({ replies })), []);
  assert.deepEqual(lines({ replies }), [
    "Me, 09:00: Bed 4: septic",
    'Alice Ng, 09:00, before the correction of "Bed 14: septic": [photo] Give 40',
    "Alice Ng, 09:00: Oxycodone 5 mg [Written before Alice Ng saw: RR 8]",
    "[1 photo left out]",
  ]);
});
