// Where web addresses stand in a text. Nothing is fetched for them, so a link has no preview.

const CANDIDATE = /(?<![\p{L}\p{N}])https?:\/\/[^\s<>"“”]+/giu;
/** A user name or a look-alike letter before the path could disguise the host. */
const PLAIN_HOST = /^https?:\/\/[a-z\d][\w.-]*(:\d{1,5})?([/?#]|$)/i;
const LENGTH_MAX = 2048;
const OPENERS: Record<string, string> = { ")": "(", "]": "[" };

/** Leaves out the sentence's punctuation, and brackets that were opened before the address. */
function trimmed(address: string): string {
  for (; ; address = address.slice(0, -1)) {
    const last = address.slice(-1);
    const opener = OPENERS[last];
    if (!(opener ? address.split(last).length > address.split(opener).length : /[.,;:!?'’…]/.test(last))) return address;
  }
}

/** Splits a text into pieces that make it up again. Those at odd positions are http or https addresses. */
export function splitAtAddresses(text: string): string[] {
  const pieces: string[] = [];
  let done = 0;
  for (const { index, 0: match } of text.matchAll(CANDIDATE)) {
    const address = match.length > LENGTH_MAX ? "" : trimmed(match);
    if (!PLAIN_HOST.test(address)) continue;
    pieces.push(text.slice(done, index), address);
    done = index + address.length;
  }
  return [...pieces, text.slice(done)];
}
