// Pinning and muting a chat, and clearing its count.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { isRole, SERVICE_CHAT } from "../address";
import type { ChatRow, Requests } from "../device/api";
import { ask } from "../session";
import { ending, now } from "../text";
import { Problem, useAction } from "../ui/action";
import { Icon, type IconName } from "../ui/Icon";

const HOUR_MS = 3_600_000;
const ALWAYS = Number.MAX_SAFE_INTEGER;
const MUTE_HOURS = { "1 hour": 1, "8 hours": 8, "1 day": 24, "7 days": 168, Always: Infinity };

export function ChatMarks({ chat }: { chat: ChatRow }): VNode {
  const mark = (name: IconName, label: string): VNode => (
    <span class="mark" role="img" aria-label={label} title={label}>
      <Icon name={name} />
    </span>
  );
  return (
    <>
      {chat.muted_until && mark("muted", "Muted")}
      {chat.pinned && mark("pin", "Pinned")}
    </>
  );
}

/** `row` is from the overview, whose count leaves out pages. */
export function ChatActions({ row: { chat, pinned, muted_until, unread }, onDone }: { row: ChatRow; onDone: () => void }): VNode {
  const action = useAction();
  const [muting, setMuting] = useState(false);
  const prefer = (choice: Omit<Requests["preference"][0], "chat">): void =>
    action.run(() => ask("preference", { chat, ...choice }).then(onDone));
  const item = (label: string, act: () => void, icon?: IconName): VNode => (
    <button key={label} type="button" class="button" onClick={act}>
      {icon && <Icon name={icon} />}
      {label}
    </button>
  );
  const isOrdinary = !isRole(chat) && chat !== SERVICE_CHAT;
  return (
    <>
      <Problem text={action.problem} />
      {muting && (
        <>
          <p>Mute this chat for how long? Pages and their replies still ring.</p>
          <div class="actions">
            {Object.entries(MUTE_HOURS).map(([label, hours]) =>
              item(label, () => prefer({ muted_until: Math.min(now() + hours * HOUR_MS, ALWAYS) })),
            )}
          </div>
        </>
      )}
      {muted_until && (
        <p class="hint">Muted{muted_until < ALWAYS && ` until ${ending(muted_until)}`}. Pages and their replies still ring.</p>
      )}
      <div class="actions" hidden={muting}>
        {isOrdinary && item(pinned ? "Unpin" : "Pin", () => prefer({ pinned: !pinned }), "pin")}
        {isOrdinary &&
          (muted_until ? item("Unmute", () => prefer({ muted_until: 0 }), "bell") : item("Mute", () => setMuting(true), "muted"))}
        {unread > 0 && item("Mark as read", () => action.run(() => ask("read", { chat, skipped: true }).then(onDone)), "sent")}
      </div>
    </>
  );
}
