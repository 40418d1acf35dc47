// Which parts of a message are web links.
import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./load.mjs";

const { splitAtAddresses } = await load("conversation/links");

test("only http and https addresses with a plain host are links", () => {
  const examples = [
    "See «https://ward.example/sepsis?v=2#adult». Or («http://intranet:8080/a_(b)»), «HTTPS://ward.example»!",
    '<«https://ward.example/é»> "«https://ward.example/»"',
    "javascript:alert(1) data:text/html,x file:///etc ftp://ward.example www.ward.example xhttps://ward.example https://",
    "https://ward.example@other.example https://w\u0430rd.example https://ward.example\\other",
  ];
  const marked = (text) => splitAtAddresses(text.replace(/[«»]/g, "")).map((piece, at) => (at % 2 ? `«${piece}»` : piece));
  assert.deepEqual(
    examples.map((example) => marked(example).join("")),
    examples,
  );
});

test("any mixture of an address's characters is split whole", () => {
  const parts = ["http://", "https://a", ...` .()[]/@:?a1"\n`];
  for (let round = 0, seed = 1; round < 5000; round++) {
    const text = Array.from({ length: 12 }, () => parts[(seed = (seed * 48271) % 0x7fffffff) % parts.length]).join("");
    const pieces = splitAtAddresses(text);
    assert.equal(pieces.join(""), text);
    pieces.forEach((piece, at) => at % 2 && assert.match(piece, /^https?:\/\/[^\s@/?]+([/?]\S*)?$/));
  }
});
