// What a link dials. Numbers in messages, and those that earlier releases stored, have not passed proto/phone.c, so its rules
// are applied here. Both must pass tests/vectors/phones.tsv.

const PARTS = /^([\d+*# ./()-]*)(?:[,; ]*(?:extension|extn?|x)[ .:=-]*([\d*# ./()-]*))?$/i;
/** No digit, a spreadsheet's negative or decimal number, or a remark in brackets. */
const NO_NUMBER = /^\D*$|^-|^\d+\.\d{1,3}$|\d.*\([^()]*\d\D*$/;
const TRUNK_PREFIX = /\( ?0( ?\))?/g;

const keysOf = (text: string): string => text.replace(/[^\d+*#]/g, "");

function isAreaCode(left: string, right: string): boolean {
  if (!/^[0+]/.test(left)) return left.length === 3 && right.length === 7;
  return /^((\+|00|011).{0,7}|.{1,6})$/.test(left) && /^[^0]../.test(right) && left.length + right.length >= 7;
}

function isSeveral(number: string): boolean {
  return [...number.matchAll(/[ ./()-]/g)].some(({ index, 0: gap }) => {
    const [left, right] = [keysOf(number.slice(0, index)), keysOf(number.slice(index))];
    if (gap === "/" && left && right && !isAreaCode(left, right)) return true;
    return left.length === right.length && left !== right && left.slice(0, 3) === right.slice(0, 3);
  });
}

/** The keys of a number or an extension, or undefined. */
function readPart(part: string): string | undefined {
  let number = part.replace(/^(\d+)\.0$/, "$1");
  if (NO_NUMBER.test(number)) return undefined;
  for (const { index, 1: closed } of number.matchAll(TRUNK_PREFIX)) {
    const before = keysOf(number.slice(0, index));
    if (/^(.?|(\+|00|011)39)$/.test(before)) continue;
    if (!closed || !/^(\+|00|011).{1,3}$/.test(before)) return undefined;
    number = number.slice(0, index) + number.slice(index).replace("0", " ");
  }
  const keys = keysOf(number);
  return /^(\+(?!0)[^+]{1,15}|[^+]{1,18})$/.test(keys) && !isSeveral(number) ? keys : undefined;
}

/**
 * The tel: address (RFC 3966) of a number, or undefined if it might reach another telephone than the writer meant. An extension
 * follows a comma, at which a phone pauses.
 */
export function dialAddress(written: string): string | undefined {
  const [, number = "", extension] = PARTS.exec(written.replace(/\s+/g, " ").trim()) ?? [];
  let parts = [number];
  if (extension !== undefined) {
    if (/\/[ .()-]*$/.test(number)) return undefined;
    parts = keysOf(number) ? [number, extension] : [extension];
  }
  const keys = parts.map(readPart);
  return keys.includes(undefined) ? undefined : `tel:${keys.join(",").replaceAll("#", "%23")}`;
}
