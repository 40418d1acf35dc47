import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import { isRole } from "../address";
import type { Lane, Message, Pager } from "../device/api";
import { explain } from "../errors";
import { pictureOf } from "../platform/picture";
import type { Holding } from "../roles/Holder";
import { ask } from "../session";
import { LANES, type Phrase } from "../text";
import { Problem } from "../ui/action";
import { hasKeyboard, useFocus } from "../ui/focus";
import { Icon, IconButton } from "../ui/Icon";
import { Named } from "../ui/Named";
import { useSteady } from "../ui/steady";
import { coverHint, offDutyHint } from "./audience";
import {
  afterFailure,
  afterOpening,
  afterQuoting,
  answeredKey,
  afterQuickReply,
  afterWriting,
  canSend,
  type Context,
  type Draft,
  EMPTY,
  type Hints,
  hintsOf,
  placeholderOf,
  planOf,
  quickRepliesOf,
  settledSubject,
} from "./compose";
import { draftOf, releaseDraft, useDraft } from "./drafts";
import { quoteOf } from "./message";
import { Canvas } from "./Photo";
import { Quotation } from "./Quotation";
import { MayReach } from "./Reach";
import { type Answer, QUICK_REPLIES } from "./reply";
import { useQuestion, useThread } from "./thread";

// "off" keeps the text out of the browser's saved session. In Chrome for Android it also turns off the keyboard's word
// suggestions, unless only the form has it, which is enough there.
const FIELD_AUTOCOMPLETE = /Android.*Chrome/.test(navigator.userAgent) ? undefined : "off";

const ONE_PHOTO = "The second photo was not added. A message holds one photo, so send or remove this one first.";

/** Keeps the focus, and so the phone's keyboard, in the text field. */
const keepFocus = (event: Event): void => event.preventDefault();

async function answer(answers: Answer[]): Promise<void> {
  for (const { request, key } of answers) await ask(request, { key });
}

function Picker({ camera, onFile }: { camera?: boolean; onFile: (file: File) => void }): VNode {
  const label = camera ? "Take a photo" : "Choose a photo";
  return (
    <label class={`icon-button ${camera ? "camera" : "gallery"}`} title={label}>
      <Icon name={camera ? "camera" : "gallery"} />
      <input
        class="reader-only"
        type="file"
        accept="image/*"
        capture={camera ? "environment" : undefined}
        aria-label={label}
        onChange={({ currentTarget }) => {
          if (currentTarget.files?.[0]) onFile(currentTarget.files[0]);
          currentTarget.value = "";
        }}
      />
    </label>
  );
}

function Hint({ phrase, look = "" }: { phrase: Phrase; look?: string }): VNode {
  return (
    <p class={`hint ${look}`}>
      <Named phrase={phrase} />
    </p>
  );
}

function Toggle({ label, pressed, onToggle }: { label: string; pressed: boolean; onToggle: () => void }): VNode {
  return (
    <button type="button" class="toggle" aria-pressed={pressed} onMouseDown={keepFocus} onClick={onToggle}>
      {label}
    </button>
  );
}

/** Says who outside the team gets the reply. */
function Pagers({ hints, teamOnly, onToggle }: { hints: Hints; teamOnly: boolean; onToggle: () => void }): VNode {
  return (
    <div class="pagers">
      <div>
        {hints.pagers.map(({ chat, phrase }) => (
          <Hint key={chat} phrase={phrase} />
        ))}
      </div>
      {hints.offersTeamOnly && <Toggle label="Team only" pressed={teamOnly} onToggle={onToggle} />}
    </div>
  );
}

interface Props {
  chat: string;
  name: string;
  /** The key of the last message. With 0, nothing has been exchanged yet, so the user has come to write. */
  newest: number;
  /** The last message is somebody else's. */
  answerable: boolean;
  /** It is a group in which nothing has happened since its start. */
  started: boolean;
  /** The open STAT messages that have been on screen. */
  shown: Message[];
  pagers?: Pager[];
  /** In a role's conversation. */
  role?: Holding;
  /** Those that are loaded. */
  messages?: Message[];
  /** A new object each time that the user chooses Reply. */
  replying?: { message: Message };
  onSent: () => void;
}

export function Composer(props: Props): VNode {
  const { chat, name, newest, answerable, started, shown, pagers = [], messages, replying, onSent } = props;
  const [draft, change] = useDraft(chat);
  const [answered, setAnswered] = useState(false);
  const [options, setOptions] = useState(false);
  const field = useFocus<HTMLTextAreaElement>(newest === 0 || started || hasKeyboard());
  const question = useQuestion(messages);
  const screen: Context = { chat, name, newest, awaitsReply: answerable && !answered, shown, pagers, question, last: messages?.at(-1) };
  const { offDuty, ...found } = useThread(chat, answeredKey(draft, screen), newest, props.role);
  const context: Context = { ...screen, ...found, lookup: messages && found.lookup };
  const hints = hintsOf(draft, context);
  const quick = quickRepliesOf(draft, context);
  const replies = useSteady<HTMLDivElement>(quick?.affected);
  const choice = useSteady<HTMLDivElement>(hints.choice?.subject);
  const write = (members: Partial<Draft>): void => change(afterWriting(draftOf(chat), context, members));

  useLayoutEffect(() => setAnswered(false), [newest]);
  useLayoutEffect(() => {
    if (shown.length > 0 && draft.fresh) change(afterOpening(draftOf(chat), false));
  }, [shown.at(-1)?.key]);
  useLayoutEffect(() => {
    if (!replying) return;
    change(afterQuoting(context, replying.message));
    field.current?.focus();
  }, [replying]);
  useLayoutEffect(() => {
    const subject = settledSubject(draftOf(chat), context);
    if (subject) change({ subject });
  });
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
  function send(chosen?: Answer["request"]): void {
    const written = draftOf(chat);
    const plan = planOf(written, context, chosen);
    if (!plan) return;
    if ("problem" in plan) return change(plan);
    change(EMPTY);
    releaseDraft(chat);
    setAnswered(true);
    setOptions(false);
    ask("send", plan.request).then(
      () =>
        answer(plan.answers).then(onSent, (error: unknown) =>
          change({ problem: `Your reply was sent, but the STAT is still open. ${explain(error)}` }),
        ),
      (error: unknown) => {
        change(afterFailure({ ...written, subject: plan.subject }, draftOf(chat), error));
        setAnswered(false);
      },
    );
  }

  function attach(file: File): void {
    const finish = (result: Partial<Draft>): void => {
      if (draftOf(chat).scaling === file) change({ ...result, scaling: undefined });
    };
    setOptions(false);
    if (draftOf(chat).picture ?? draftOf(chat).scaling) return change({ problem: ONE_PHOTO });
    write({ scaling: file, problem: "" });
    pictureOf(file).then(
      (picture) => finish({ picture }),
      (error: unknown) => finish({ problem: explain(error) }),
    );
  }

  function onKeyDown(event: KeyboardEvent): void {
    if (event.key !== "Enter" || event.shiftKey || !hasKeyboard()) return;
    event.preventDefault();
    send();
  }

  function laneToggle(lane: Lane): VNode {
    const toggle = (): void => (change({ lane: lane === draft.lane ? "routine" : lane }), setOptions(false));
    return (
      <button type="button" class={`toggle ${lane}`} aria-pressed={lane === draft.lane} onMouseDown={keepFocus} onClick={toggle}>
        {LANES[lane]}
      </button>
    );
  }

  const { picture, teamOnly } = draft;
  const { line, leave, holder } = hints.audience;
  const uncovered = draft.text ? coverHint(hints.audience, draft.lane) : undefined;
  const caution = offDutyHint(hints.audience, draft.lane, offDuty, context.role) ?? uncovered;
  const quoted = messages?.find(({ key }) => key === draft.quote);
  const sendable = canSend(draft, context);
  const urgent = draft.lane === "urgent"; // The chosen priority always stands beside the text.
  return (
    <div class={`composer ${draft.lane}`}>
      <div class="notes" tabIndex={draft.problem || line || hints.stat || hints.pagers.length > 0 ? 0 : undefined}>
        <Problem text={draft.problem} />
        {line && (
          <div class="pagers">
            <Hint phrase={line} look="audience" />
            {leave && <Toggle label={leave} pressed={!!draft.fresh} onToggle={() => change({ fresh: !draft.fresh })} />}
          </div>
        )}
        {holder && (
          <div class="pagers">
            <Hint phrase={holder.phrase} look={holder.added ? "" : "caution"} />
            <Toggle label="Add them" pressed={holder.added} onToggle={() => change({ added: holder.added ? undefined : holder.person })} />
          </div>
        )}
        {caution && <Hint phrase={caution} look="caution" />}
        {hints.stat && <Hint phrase={hints.stat} />}
        {hints.pagers.length > 0 && <Pagers hints={hints} teamOnly={teamOnly} onToggle={() => change({ teamOnly: !teamOnly })} />}
        {(draft.lane === "stat" || isRole(chat)) && (
          <MayReach chat={chat} shown={draft.lane === "stat"} holder={context.role?.holder?.person} />
        )}
        {draft.quote !== undefined && (
          <div class="pagers">
            {quoted ? <Quotation quote={quoteOf(quoted)} /> : <p class="quotation">An earlier message</p>}
            <IconButton name="close" label="Remove quotation" onClick={() => change(afterQuoting(context))} />
          </div>
        )}
        {picture && (
          <div class="attachment">
            <Canvas key={picture} load={() => Promise.resolve(picture)} side={320} label="Photo to send" />
            <IconButton name="close" label="Remove photo" onClick={() => change({ picture: undefined, problem: "" })} />
          </div>
        )}
      </div>
      {/* A quick reply only fills the field, so that a slip sends nothing. */}
      {quick && (
        <div ref={replies.ref} class="replies" role="group" aria-label="Quick replies" hidden={options}>
          {QUICK_REPLIES.map((text) => (
            <button
              key={text}
              type="button"
              aria-pressed={text === quick.chosen}
              aria-disabled={!replies.steady}
              onClick={replies.guard(() => change(afterQuickReply(draft, context, text)))}
            >
              {text}
            </button>
          ))}
        </div>
      )}
      <div class="options" hidden={!options}>
        {laneToggle(urgent ? "stat" : "urgent")}
        <Picker camera onFile={attach} />
        <Picker onFile={attach} />
      </div>
      <form class="entry" autocomplete="off">
        <button
          type="button"
          class="icon-button plus"
          aria-label="Urgent or photo"
          title="Urgent or photo"
          aria-expanded={options}
          onMouseDown={keepFocus}
          onClick={() => setOptions(!options)}
        >
          <Icon name="plus" />
        </button>
        {laneToggle(urgent ? "urgent" : "stat")}
        <textarea
          ref={field}
          rows={1}
          dir="auto"
          aria-label="Message"
          placeholder={placeholderOf(draft)}
          autocomplete={FIELD_AUTOCOMPLETE}
          spellcheck={!hasKeyboard()} // Some desktop browsers check spelling on their maker's servers.
          value={draft.text}
          onInput={(event) => write({ text: event.currentTarget.value })}
          onKeyDown={onKeyDown}
        />
        <button
          type="button"
          class="icon-button send"
          aria-label="Send"
          aria-disabled={!sendable}
          hidden={hints.choice !== undefined}
          onMouseDown={keepFocus}
          onClick={() => send()}
        >
          <Icon name="send" />
        </button>
      </form>
      {hints.choice && (
        <div ref={choice.ref} class={`send-choice${sendable ? "" : " idle"}`}>
          {(["acknowledge", "decline"] as const).map((request) => (
            <button
              key={request}
              type="button"
              class={request === "acknowledge" ? "button primary" : "button"}
              aria-disabled={!sendable || !choice.steady}
              onMouseDown={keepFocus}
              onClick={choice.guard(() => send(request))}
            >
              {hints.choice?.labels[request]}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
