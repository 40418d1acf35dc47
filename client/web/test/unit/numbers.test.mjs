// Which digits in a message become a link, and what it dials.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { load } from "./load.mjs";

const { dialAddress, splitAtNumbers } = await load("call/dial", "call/numbers");

/** Each example has its links in square brackets. */
function check(examples) {
  const marked = (text) => splitAtNumbers(text.replace(/[[\]]/g, "")).map((piece, at) => (at % 2 ? `[${piece}]` : piece));
  assert.deepEqual(
    examples.map((example) => marked(example).join("")),
    examples,
  );
  for (const [, link] of examples.join().matchAll(/\[(.*?)\]/g)) assert.ok(dialAddress(link), link);
}

test("telephone numbers are links", () => {
  check([
    "[+44 20 7946 0958]",
    "daughter: [+447700900123], son [+44 (0)20 7946 0958].",
    "[+1 (555) 010-4477] or [1-800-555-0199]",
    "[(555) 010-4477 x12], [555-010-4477 ext. 12] or [555.010.4477]?",
    "GP ([020 7946 0958]) wants a word",
    "[(020) 7946 0958]\n[07700 900123]",
    "[030/12345678], [044 123 45 67], [01 23 45 67 89], [01.23.45.67.89]",
    "[020\u00a07946\u00a00958]",
    "[0800 1234 567]",
    "try [020 7946 0958] 2 times",
    "[020 7946 0958] (24 hours)",
    "call [4711]",
    "please call me back on [07700900123]",
    "Tel:[010-4477] or ext.[1400], dial [2222]",
    "phone number is [555 010 4477]",
    "K 6.1, bed 4, ring [4711]. 2 more are waiting",
    "اتصل [+971 4 555 0199] الآن",
  ]);
});

test("lab values, dates, times, doses and record numbers stay text", () => {
  check([
    "K 6.1 Na 128 Cr 212 plt 150000 WBC 12,400 trop 1234567",
    "BP 120/80 110/70 100/60, HR 110-120-1300",
    "Na 135 138 141 139, glucose 05.4 06.1 07.2 10.4",
    "BE +2.5 3.1 4.0 5.2 6.3, balance +1500 2000, +1200 1500 1800 ml",
    "balance +1200 1500 1800, I/O +1250-1400-900, CK 450-900-2400, plt: 250-300-1200, trop 012 345 6789",
    "ABG 7.35/45/80/24, 0.9% at 125 ml/h",
    "2026-01-02, 01/02/2026, 01-02-2026 1400, 01.02.2026 08.00, 01 02 2026 14, 01-02-26 0800",
    "give at 0800 1200 1600 or 0800-1400-2200, 08.00 12.00 16.00",
    "call at 1400, call me back at 14:30, call 14.30, call 2026-01-02, call on 3/4/26",
    "on call 0800-1700, on-call 2026",
    "call 5 min before, ring 1000 ml in, knee ext 120",
    "heparin 25000 units, 1 000 000 IU, 500-250-1000 mg",
    "MRN 0123456789, 00123456789, 4857773456",
    "NHS 943 476 5919, 943 476 5919, NHS no. 943-476-5919, MRN: 012-345-6789, case #020 7946 0958",
    "SSN 123-45-6789, 010203-1234, NDC 0002-1433-80, lot 555-010-4477",
    "A555-010-4477, 555-010-4477B, 555-010-4477-01, 192.168.100.1234",
    "https://ward.example/020-7946-0958?id=555-010-4477",
    "",
  ]);
});

test("an extension is a link, but a count or a factor is not", () => {
  check([
    "[x4413]",
    "call ID [x4413] about troponin [x4413]/4414, Ward 7 [x2000] Unit 5",
    "bed 4 [x4413], lab ([X2200]) or [ext44130]. Pharmacy [x4413]/[x4414]",
    "vomited x3, WBC 12 x109/L, plt 150 x1000, x1000/uL, 2x1000, saline x1500 ml, box4413, MRN X12345, x4413567",
  ]);
});

test("a long text of digits is split whole", () => {
  for (const piece of ["1", "0 ", "(1", "+1 ", "call 4711 ", "no "]) {
    const text = `call ${piece.repeat(60_000 / piece.length)}4711`;
    assert.equal(splitAtNumbers(text).join(""), text);
  }
});

test("a number is dialled as the servers read it, or not at all", () => {
  const examples = readFileSync(new URL("../../../../tests/vectors/phones.tsv", import.meta.url), "utf8");
  for (const line of examples.trim().split("\n")) {
    const [written, keys] = line.split("\t");
    assert.equal(dialAddress(written), keys === "refused" ? undefined : `tel:${keys.replace("#", "%23")}`, written);
  }
});
