// A message's status and caution, in the words that the device has chosen.
import type { VNode } from "preact";

import type { Message } from "../device/api";
import { moment, visible } from "../text";
import { Icon, type IconName } from "../ui/Icon";

const ICONS: Record<string, IconName> = {
  sending: "waiting",
  waiting: "waiting",
  unread: "waiting",
  sent: "sent",
  delivered: "delivered",
  read: "delivered",
  taken: "person",
  answered: "person",
  unanswered: "warning",
  done: "sent",
};

export function Status({ of: { status, work, signed_out } }: { of: Pick<Message, "status" | "work" | "signed_out"> }): VNode | null {
  if (!status) return null;
  const { text, name = "", note, failed } = status;
  let code: string = status.code;
  if (work?.answered && code === "waiting") code = "answered";
  if (signed_out && code === "delivered") code = "unread";
  return (
    <span class={`status ${failed ? "failed" : `is-${code}`}`}>
      <Icon name={failed ? "warning" : (ICONS[code] ?? "close")} />
      <span>
        {visible(text.slice(0, text.length - name.length))}
        <bdi>{visible(name)}</bdi>
        {note && ` (${visible(note)})`}
      </span>
    </span>
  );
}

/** What stands beside a page's status wherever the page is shown. */
export function PageMarks({ of: { has_later_report, first_sent, headings } }: { of: Message }): VNode {
  return (
    <>
      {headings && <span class="caution check">Corrected</span>}
      {has_later_report && <span class="caution check">Later report exists</span>}
      {first_sent && <span class="caution">Sent again: first sent {moment(first_sent)}</span>}
    </>
  );
}

export function Caution({ of: { caution } }: { of: Message }): VNode | null {
  if (!caution) return null;
  const { code, text, time } = caution;
  return <span class={`caution ${code}`}>{code === "written" && time ? `${text} ${moment(time)}` : text}</span>;
}
