// The text field of a conversation or a page. Its screen says where the text goes.
import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import type { Lane, Message } from "../device/api";
import { ask } from "../session";
import { count, LANES, type Phrase } from "../text";
import { Problem } from "../ui/action";
import { hasKeyboard, useFocus } from "../ui/focus";
import { Icon, IconButton } from "../ui/Icon";
import { Named } from "../ui/Named";
import { attach, useDroppedFiles } from "./attachments";
import { afterFailure, type Destination, type Draft, EMPTY, isEmpty, isWorthKeeping, QUICK_REPLIES } from "./compose";
import { changeDraft, draftOf, releaseDraft, type Slot, useDraft } from "./drafts";
import { quoteOf } from "./message";
import { Canvas } from "./Photo";
import { Quotation } from "./Quotation";

const TEXT_BYTES_MAX = 65_536;

// "off" keeps the text out of the browser's saved session. In Chrome for Android it also turns off the keyboard's word
// suggestions, unless only the form has it, which is enough there.
const FIELD_AUTOCOMPLETE = /Android.*Chrome/.test(navigator.userAgent) ? undefined : "off";

/** Keeps the focus, and so the phone's keyboard, in the text field. */
const keepFocus = (event: Event): void => event.preventDefault();

function Picker({ camera, onFiles }: { camera?: boolean; onFiles: (files: File[]) => void }): VNode {
  const label = camera ? "Take a photo" : "Choose a photo";
  return (
    <label class={`icon-button ${camera ? "camera" : "gallery"}`} title={label}>
      <Icon name={camera ? "camera" : "gallery"} />
      <input
        class="reader-only"
        type="file"
        accept="image/*"
        multiple={!camera}
        capture={camera ? "environment" : undefined}
        aria-label={label}
        onChange={({ currentTarget }) => {
          onFiles([...(currentTarget.files ?? [])]);
          currentTarget.value = "";
        }}
      />
    </label>
  );
}

export function Toggle({ label, on, onClick }: { label: string; on: boolean; onClick: () => void }): VNode {
  return (
    <button type="button" class="toggle" aria-pressed={on} onMouseDown={keepFocus} onClick={onClick}>
      {label}
    </button>
  );
}

/** `instead` replaces members of the destination, and `then` follows once the message is stored. */
export type Send = (instead?: Destination, then?: () => void) => void;

interface Props {
  slot: Slot;
  destination: Destination;
  audience?: Phrase;
  placeholder: string;
  /** The user has come to write. */
  focused: boolean;
  /** Quick replies are offered, after these buttons. */
  quickReplies?: VNode[] | false;
  /** Text that is sent below what the user types. */
  appendix?: string;
  /** The messages that may be quoted. */
  messages?: Message[];
  /** It stands beside the field. */
  toggle?: ComponentChildren;
  /** Buttons that take the place of Send. */
  ways?: (send: Send) => VNode;
  /** What Enter asks, if none of `ways` is the plain one. */
  question?: string;
  /** Not called once the user has left the screen. */
  onSent?: (message: Message) => void;
  /** Further lines above the field. */
  children?: ComponentChildren;
}

export function Composer(props: Props): VNode {
  const { slot, destination, audience, placeholder, focused, quickReplies, appendix = "", messages } = props;
  const { toggle, ways, question, onSent, children } = props;
  const draft = useDraft(slot, (whole) => whole);
  const change = (members: Partial<Draft>): void => changeDraft(slot, members);
  const [options, setOptions] = useState(false);
  const field = useFocus<HTMLTextAreaElement>(focused || hasKeyboard());
  useDroppedFiles(field, slot);
  const quoting = useRef(draft.quote);

  useLayoutEffect(() => {
    // The dialog in which Reply was chosen has to close first.
    if (draft.quote && draft.quote !== quoting.current) queueMicrotask(() => field.current?.focus());
    quoting.current = draft.quote;
  }, [draft.quote]);
  // A priority or quotation without a text must not catch out whoever comes back.
  useLayoutEffect(() => () => void (isEmpty(draftOf(slot)) && change(EMPTY)), []);
  useLayoutEffect(() => {
    function fit(): void {
      field.current?.style.setProperty("height", "auto");
      if (draft.text) field.current?.style.setProperty("height", `${field.current.scrollHeight + 2}px`);
    }
    fit();
    addEventListener("resize", fit);
    return () => removeEventListener("resize", fit);
  }, [draft.text]);

  /** The field empties at once, so that a second tap sends nothing, and fills again if the message was not stored. */
  function send(instead?: Destination, then?: () => void): void {
    const written = draftOf(slot);
    const { text, lane, pictures, quote } = written;
    if ((isEmpty(written) && !written.urgent) || written.scaling) return;
    if (new TextEncoder().encode(text + appendix).length > TEXT_BYTES_MAX)
      return change({ problem: "This message is too long. Send it in parts." });
    change(EMPTY);
    releaseDraft(slot);
    setOptions(false);
    const content = {
      text: [text.trim(), appendix].filter(Boolean).join("\n\n"),
      photo: pictures[0],
      more_photos: pictures.slice(1),
      reply_to: quote,
      lane: destination.page ? undefined : lane,
    };
    ask("send", { ...destination, ...instead, ...content, ends_draft: typeof slot !== "symbol" || undefined }).then(
      ({ message }) => {
        then?.();
        if (field.current) onSent?.(message);
      },
      (error: unknown) => change(afterFailure(written, draftOf(slot), error)),
    );
  }

  function onFiles(files: File[]): void {
    setOptions(false);
    attach(slot, files);
  }

  function onKeyDown(event: KeyboardEvent): void {
    if (event.key !== "Enter" || event.shiftKey || !hasKeyboard()) return;
    event.preventDefault();
    if (!question) send();
    else if (!isEmpty(draft)) change({ problem: question });
  }

  function laneToggle(lane: Lane): VNode {
    const on = lane === draft.lane;
    return <Toggle label={LANES[lane]} on={on} onClick={() => (change({ lane: on ? "routine" : lane }), setOptions(false))} />;
  }

  const { pictures } = draft;
  const hasLanes = typeof slot === "string";
  const extras = hasLanes ? "Urgent or photo" : "Photo";
  const quoted = messages?.find(({ key }) => key === draft.quote);
  const empty = isEmpty(draft);
  return (
    <div class={`composer ${destination.manner === "urgent" ? "urgent" : draft.lane}`}>
      <div class="notes" tabIndex={draft.problem || audience ? 0 : undefined}>
        <Problem text={draft.problem} />
        {audience && (
          <div class="beside">
            <p class="hint audience">
              <Named phrase={audience} />
            </p>
            {hasLanes && draft.lane !== "stat" && laneToggle("urgent")}
          </div>
        )}
        {children}
        {draft.quote !== undefined && (
          <div class="beside">
            {quoted ? <Quotation quote={quoteOf(quoted)} /> : <p class="quotation">An earlier message</p>}
            <IconButton name="close" label="Remove quotation" onClick={() => change({ quote: undefined })} />
          </div>
        )}
        {pictures.length > 0 && (
          <div class="attachments">
            {pictures.map((picture, place) => (
              <div key={place} class="attachment">
                <Canvas key={picture} load={() => Promise.resolve(picture)} side={320} label="Photo to send" />
                <IconButton
                  name="close"
                  label="Remove photo"
                  onClick={() => change({ pictures: pictures.filter((_, other) => other !== place), problem: "" })}
                />
              </div>
            ))}
          </div>
        )}
        {draft.scaling && (
          <p class="hint" role="status">
            Preparing {count(draft.scaling.length, "photo")}…
          </p>
        )}
      </div>
      {quickReplies && !isWorthKeeping(draft) && (
        <div class="replies" role="group" aria-label="Quick replies" hidden={options}>
          {quickReplies}
          {QUICK_REPLIES.map((text) => (
            <button
              key={text}
              type="button"
              aria-pressed={text === draft.text}
              onClick={() => change({ text: text === draft.text ? "" : text })}
            >
              {text}
            </button>
          ))}
        </div>
      )}
      <div class="options" hidden={!options}>
        {hasLanes && (!audience || draft.lane === "stat") && laneToggle("urgent")}
        <Picker camera onFiles={onFiles} />
        <Picker onFiles={onFiles} />
      </div>
      <form class="entry" autocomplete="off">
        <button
          type="button"
          class="icon-button plus"
          aria-label={extras}
          title={extras}
          aria-expanded={options}
          onMouseDown={keepFocus}
          onClick={() => setOptions(!options)}
        >
          <Icon name="plus" />
        </button>
        {hasLanes ? laneToggle("stat") : toggle}
        <textarea
          ref={field}
          rows={1}
          dir="auto"
          aria-label="Message"
          placeholder={pictures.length > 0 ? "Caption" : placeholder}
          autocomplete={FIELD_AUTOCOMPLETE}
          spellcheck={!hasKeyboard()} // Some desktop browsers check spelling on their maker's servers.
          value={draft.text}
          onInput={(event) => change({ text: event.currentTarget.value })}
          onKeyDown={onKeyDown}
        />
        <button
          type="button"
          class="icon-button send"
          aria-label="Send"
          aria-disabled={empty || !!draft.scaling}
          hidden={ways !== undefined}
          onMouseDown={keepFocus}
          onClick={() => send()}
        >
          <Icon name="send" />
        </button>
      </form>
      {ways && !empty && <div onMouseDown={keepFocus}>{ways(send)}</div>}
      {empty && draft.urgent && (
        <button type="button" class="button" onClick={() => send()}>
          Send an urgent reminder
        </button>
      )}
    </div>
  );
}
