// Finds the telephone numbers in a text.
//
// Clinical text is full of other numbers, and a link that dials a dose is worse than a missing one. So digits are a telephone
// number only if they are written as nothing else is, or if a word before them says so.

const GAP = String.raw`(?:[ \u00a0./-]|[ \u00a0]?\(|\)[ \u00a0-]?)`;
const CANDIDATE = new RegExp(String.raw`(?<![\p{L}\p{N}_+#=/@-]|\d[.,:])(\(?\+?\d(?:${GAP}?\d)*)((?:,? ?(?:x|ext\.?) ?\d{1,6})?)`, "giu");

/** With a country code; North American; and with a trunk prefix, as in most other countries. */
const FORMS: [form: RegExp, fewestDigits: number, mostDigits: number][] = [
  [/^\(?\+[1-9](?!.*\.\d(?!\d))/, 10, 15],
  [/^(1[ .-]?)?(\([2-9]\d\d\) ?\d{3}[ .-]|[2-9]\d\d([.-])\d{3}\3)\d{4}$/, 10, 11],
  [/^\(?0[1-9]\d{0,3}(\) ?|[ /-])\d{2,}([ -]\d{2,})*$|^0[1-9](\.\d\d){4}$/, 10, 12],
];
const DATE = /^(\d\d?([ ./-])\d\d?\2(19|20)\d\d(?!\d)|(19|20)\d\d([./-])\d\d?\5\d\d?(?!\d)|\d\d?([./-])\d\d?\6\d\d( |$))/;
const TIMES = /^(([01]\d|2[0-4])[ .]?[0-5]\d([ /-]|$))+$/;
const DECIMAL = /^[^.]*\.\d\d?(?!\d|\.)/;

const FILLER = String.raw`(?:[ .:#]+(?:me|us|back|on|at|is|no|number))*[ .:#]*$`;
const CUE = new RegExp(String.raw`\b(?:(tel|extn?|extension|dial)|(?<!on[ -])call|ring|phone|telephone|mobile)${FILLER}`, "i");
const RECORDS = "mrn|urn|nhs|chi|ssn|ndc|id|record|hospital no|hospital number|case|accession|ref|order|lot|batch|serial|dob";
/** A series of their values can have the form of a telephone number. */
const MEASURES = "balance|i/o|plts?|platelets|ck|trop|troponin|bnp|ldh|ast|alp|crp|creatinine|wbc|hb|na|inr|glucose";
const LABEL = new RegExp(String.raw`\b(?:${RECORDS}|${MEASURES})${FILLER}`, "i");
const GOES_ON = /^([\p{L}\p{N}_%@°]|[.,:/-]\d| ?(%|°|(m[lg]|mcg|[µμ]g|k?g|mmol|units?|iu|mins?|hrs?|hours?)\b))/iu;
const CONTEXT = 40; // Characters before and after a number that can say what it is.

const digitsOf = (text: string): string => text.replace(/\D/g, "");

function isTelephone(number: string, before: string, after: string): boolean {
  const { length } = digitsOf(number);
  if (length > 15 || GOES_ON.test(after) || LABEL.test(before) || DATE.test(number) || DECIMAL.test(number)) return false;
  const cue = CUE.exec(before);
  // "Call at 1400" and "0800 1200 1600" are times, but 0800 1234 567 and "ext 1400" are not.
  if (TIMES.test(number) && !/^0\d( \d\d){4}$/.test(number) && !cue?.[1]) return false;
  if (cue) return length >= 7 || /^\d{4,6}$/.test(number);
  return FORMS.some(([form, fewest, most]) => length >= fewest && length <= most && form.test(number));
}

function splitAtDigits(text: string): string[] {
  const pieces: string[] = [];
  let done = 0;
  for (const { index, 0: match, 1: digits = "" } of text.matchAll(CANDIDATE)) {
    if (digits.length > CONTEXT) continue;
    const start = /^\([^)]*$/.test(digits) ? index + 1 : index; // The bracket is the sentence's.
    // In "020 7946 0958 2 times" and "020 7946 0958 (24 hours)", the last digits belong to what follows.
    const word = /^( ?\p{L}|[:)])/u.test(text.slice(index + match.length, index + match.length + 2));
    const tail = word && match === digits ? (/(?<=\d{3})( \d\d?| ?\(\d+)$/.exec(digits)?.[0].length ?? 0) : 0;
    const end = index + match.length - tail;
    const number = text.slice(start, index + digits.length - tail).replaceAll("\u00a0", " ");
    if (!isTelephone(number, text.slice(Math.max(0, start - CONTEXT), start), text.slice(end, end + CONTEXT))) continue;
    pieces.push(text.slice(done, start), text.slice(start, end));
    done = end;
  }
  return [...pieces, text.slice(done)];
}

/** Fewer digits are a count, as in "vomited x3". */
const EXTENSION = /(?<![\p{L}\p{N}_+#=@])((?:x|extn?)\d{4,5})(?!\d)/iu;

function isExtension(extension: string, before: string, after: string): boolean {
  const isFactor = /^x10+$/i.test(extension) && /\d $/.test(before);
  const isRecord = extension.startsWith("X") && LABEL.test(before);
  const isAmount = GOES_ON.test(after.replace(/^\/\d.*|^ Unit\b/, "")) || /^\/\p{L}/u.test(after);
  return !isFactor && !isRecord && !isAmount;
}

function splitAtExtensions(text: string): string[] {
  const [first = "", ...rest] = text.split(EXTENSION);
  const pieces = [first];
  for (let at = 0; at < rest.length; at += 2) {
    const [extension = "", after = ""] = rest.slice(at, at + 2);
    if (isExtension(extension, (rest[at - 1] ?? first).slice(-CONTEXT), after)) pieces.push(extension, after);
    else pieces.push(`${pieces.pop()}${extension}${after}`);
  }
  return pieces;
}

/** Splits a text into pieces that make it up again. Those at odd positions are telephone numbers or extensions. */
export const splitAtNumbers = (text: string): string[] =>
  splitAtDigits(text).flatMap((piece, at) => (at % 2 ? piece : splitAtExtensions(piece)));
