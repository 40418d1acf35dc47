// The message that a reply quotes, as this device has it.
import type { VNode } from "preact";

import type { Quote } from "../device/api";
import { EarlierHeading } from "./Context";
import { quotationOf } from "./message";

export function Quotation({ quote, onShow }: { quote: Quote; onShow?: () => void }): VNode | null {
  if (quote.implied) return null;
  const { writer, caution, text } = quotationOf(quote);
  const content = (
    <>
      <b>
        <bdi>{writer}</bdi>
      </b>
      {caution && <i>{caution}</i>}
      {text && <EarlierHeading heading={quote.heading} />}
      {text && <span dir="auto">{text}</span>}
    </>
  );
  if (!onShow || quote.key === undefined) return <p class="quotation">{content}</p>;
  return (
    <button type="button" class="quotation" title="Go to this message" onClick={onShow}>
      {content}
    </button>
  );
}
