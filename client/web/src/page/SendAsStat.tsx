// A new STAT that carries an earlier page's text, photos and follow-ups. It has a draft of its own, so it overwrites no other.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { newestThatFit } from "../conversation/album";
import { PHOTOS_MAX } from "../conversation/attachments";
import { audienceOf, destinationOf, EMPTY, isEmpty } from "../conversation/compose";
import { Composer } from "../conversation/Composer";
import { changeDraft, draftOf } from "../conversation/drafts";
import { isBareForward, noticeSender } from "../conversation/message";
import { MayReach } from "../conversation/Reach";
import type { Page, Peer } from "../device/api";
import { ask } from "../session";
import { count, moment, senderName } from "../text";
import { Dialog } from "../ui/Dialog";
import type { Show } from "../view";
import { Choose } from "./Choose";

const SLOT = Symbol();
/** The messages from which the draft was made. While they are the same, it outlasts a stray tap that closes the dialog. */
let source = "";

/** A text that was taken back must not be repeated, and a notice has none. */
export const canSendAsStat = (page: Page): boolean =>
  !(page.recalled ?? page.withdrawn ?? page.notice ?? noticeSender(page)) && page.state !== "unreadable";

export function SendAsStat({ page, usual, show, onClose }: { page: Page; usual?: Peer; show: Show; onClose: () => void }): VNode {
  const [peer, setPeer] = useState<Peer>();
  async function begin(chosen: Peer): Promise<void> {
    // Old observations must not pass for new ones, nor a colleague's for the user's.
    const writer = page.mine ? "" : ` by ${senderName(page)}`;
    const { replies } = await ask("page", { key: page.key });
    const carried = [page, ...replies.filter((reply) => reply.from === page.from && reply.text && !isBareForward(reply))];
    const text = carried.map((each) => `${each.text} (written ${moment(each.written)}${writer})\n`).join("");
    const photos = [page, ...replies].filter(({ from, photo }) => photo && from === page.from);
    const pictures = newestThatFit(await Promise.all(photos.slice(-PHOTOS_MAX).map(async ({ key }) => (await ask("photo", { key })).data)));
    const problem =
      pictures.length < photos.length ? `There is room for only the newest ${count(pictures.length, "photo")} of ${photos.length}.` : "";
    const ids = [...carried, ...photos].map(({ id }) => id).join();
    if (ids !== source || isEmpty(draftOf(SLOT))) changeDraft(SLOT, { ...EMPTY, lane: "stat", text, pictures, problem });
    source = ids;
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
