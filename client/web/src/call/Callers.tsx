// Offers the numbers that call about a STAT as a contact, which the phone can let through Do Not Disturb.
import type { VNode } from "preact";
import { useEffect, useMemo } from "preact/hooks";

import type { Callers } from "../device/api";
import { deviceKind } from "../platform/kind";
import { ask, useLoaded } from "../session";
import { Problem, useAction } from "../ui/action";
import { Dialog } from "../ui/Dialog";
import { Icon } from "../ui/Icon";
import { CONTACT_NAME, contactCard } from "./vcard";

const TITLE = "Let STAT calls ring";

export function useCallers(): Callers {
  const { value } = useLoaded(
    () => ask("callers", {}),
    [],
    ({ event }) => event === "callers",
  );
  return value ?? { numbers: [], new: false };
}

export function CallersBanner({ onOpen }: { onOpen: () => void }): VNode {
  return (
    <button type="button" class="banner calm" data-brief={TITLE} onClick={onOpen}>
      <Icon name="call" />
      <span>
        <b>Wardpost can call you about a STAT.</b> <u>{TITLE}</u>
      </span>
    </button>
  );
}

/** It asks the cluster again, because the help desk may just have entered the user's number. */
export function CallersSetting({ callers, onOpen }: { callers: Callers; onOpen: () => void }): VNode | null {
  useEffect(() => void ask("callers", { refresh: true }).catch(() => undefined), []);
  if (callers.numbers.length === 0) return null;
  return (
    <button type="button" class="button" onClick={onOpen}>
      {TITLE}
    </button>
  );
}

/** In an installed iPhone app, a download can open a preview with no way back. The share sheet can always be closed. */
function SaveContact({ card }: { card: string }): VNode | null {
  const file = useMemo(() => new File([card], "wardpost-stat.vcf", { type: "text/vcard" }), [card]);
  const url = useMemo(() => URL.createObjectURL(file), [file]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  if (deviceKind() !== "iphone") {
    return (
      <a class="button primary download" href={url} download={file.name}>
        Download the contact
      </a>
    );
  }
  if (!navigator.canShare?.({ files: [file] })) return null;
  return (
    <button type="button" class="button primary" onClick={() => void navigator.share({ files: [file] }).catch(() => undefined)}>
      Save the contact
    </button>
  );
}

export function CallersDialog({ numbers, onClose }: { numbers: string[]; onClose: () => void }): VNode {
  const action = useAction();
  return (
    <Dialog title={TITLE} onClose={onClose}>
      <p>
        If you miss a STAT for you or your role, Wardpost calls you from <b>{numbers.join(" or ")}</b>. On the phone that gets the calls,
        save this as the contact “{CONTACT_NAME}”.
      </p>
      <SaveContact card={contactCard(numbers)} />
      <p>
        <b>iPhone:</b> in the contact, tap Edit, then Ringtone, and turn on Emergency Bypass.
      </p>
      <p>
        <b>Android:</b> star the contact. In Do Not Disturb, allow starred contacts and repeat callers. A muted Android phone may still stay
        silent.
      </p>
      <p class="hint">
        When it calls, press 1, then open Wardpost. The call does not acknowledge the STAT. A STAT to a team or group does not call its
        members.
      </p>
      <Problem text={action.problem} />
      <button type="button" class="button" onClick={() => action.run(() => ask("callers", { dismiss: true }).then(onClose))}>
        Done
      </button>
    </Dialog>
  );
}
