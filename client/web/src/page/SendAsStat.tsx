// A new STAT that carries the text and photo of an earlier page. It has a draft of its own, so it overwrites no other.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { audienceOf, destinationOf, EMPTY } from "../conversation/compose";
import { Composer } from "../conversation/Composer";
import { changeDraft } from "../conversation/drafts";
import { noticeSender } from "../conversation/message";
import { MayReach } from "../conversation/Reach";
import type { Page, Peer } from "../device/api";
import { ask } from "../session";
import { moment, senderName } from "../text";
import { Dialog } from "../ui/Dialog";
import type { Show } from "../view";
import { Choose } from "./Choose";

const SLOT = Symbol();

/** A text that was taken back must not be repeated, and a notice has none. */
export const canSendAsStat = (page: Page): boolean =>
  !(page.recalled ?? page.withdrawn ?? page.notice ?? noticeSender(page)) && page.state !== "unreadable";

export function SendAsStat({ page, usual, show, onClose }: { page: Page; usual?: Peer; show: Show; onClose: () => void }): VNode {
  const [peer, setPeer] = useState<Peer>();
  useEffect(() => () => changeDraft(SLOT, { ...EMPTY, scaling: undefined }), []);
  async function begin(chosen: Peer): Promise<void> {
    const picture = page.photo && (await ask("photo", { key: page.key })).data;
    // Old observations must not pass for new ones, nor a colleague's for the user's.
    const origin = `(written ${moment(page.written)}${page.mine ? "" : ` by ${senderName(page)}`})`;
    changeDraft(SLOT, { ...EMPTY, lane: "stat", text: `${page.text} ${origin}\n`, picture });
    setPeer(chosen);
  }
  return (
    <Dialog title={peer ? "Send as STAT" : "Who gets the STAT?"} onClose={onClose}>
      {peer ? (
        <Composer
          slot={SLOT}
          destination={destinationOf(peer.chat)}
          audience={audienceOf(peer, "stat")}
          placeholder="New page"
          focused
          onSent={show}
        >
          <MayReach chat={peer.chat} shown />
        </Composer>
      ) : (
        <Choose withTeams usual={usual} onChosen={begin} />
      )}
    </Dialog>
  );
}
