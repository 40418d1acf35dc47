// The text of a message. A long one is folded, and one that its sender has replaced is hidden until it is asked for.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Linked } from "../call/Call";
import { isUnread, type Message } from "../device/api";
import { isConcealed, isOutdated, preview, textOf, visible } from "../text";
import { splitAtAddresses } from "./links";

// Even in the widest bubble, such a text is longer than the eight lines that stay visible.
const LINES_MAX = 10;
const LINE_CHARACTERS = 70;

const isLong = (text: string): boolean =>
  text.split("\n").reduce((lines, line) => lines + (Math.ceil(line.length / LINE_CHARACTERS) || 1), 0) > LINES_MAX;

/** It opens beside the app, which must keep running. */
function WebLink({ address }: { address: string }): VNode {
  return (
    <a class="web" href={address} target="_blank" rel="noopener noreferrer" dir="ltr">
      {address}
    </a>
  );
}

/** A page is never folded, because having been on screen is what allows taking it (reading.ts). */
export function Text({ message, found = false }: { message: Message; found?: boolean }): VNode | null {
  const text = message.state === "unreadable" ? preview(message) : visible(textOf(message));
  const pressing = message.work !== undefined || message.correction === true || (message.lane !== "routine" && isUnread(message));
  const [whole, setWhole] = useState(found || pressing);
  const [revealed, setRevealed] = useState(found && !pressing);
  const foldable = !pressing && isLong(text);
  if (isConcealed(message) && !revealed) {
    return (
      <button type="button" class="fold" aria-expanded={false} onClick={() => setRevealed(true)}>
        Show the outdated text
      </button>
    );
  }
  if (!text) return null;
  return (
    <>
      <p class={`text${foldable && !whole ? " folded" : ""}${isOutdated(message) ? " outdated" : ""}`} dir="auto">
        {splitAtAddresses(text).map((piece, at) => (at % 2 ? <WebLink key={at} address={piece} /> : <Linked key={at} text={piece} />))}
      </p>
      {foldable && (
        <button type="button" class="fold" aria-expanded={whole} onClick={() => setWhole(!whole)}>
          {whole ? "Show less" : "Show all"}
        </button>
      )}
    </>
  );
}
