// A new STAT that carries an earlier page. It has a draft of its own, so it overwrites no other.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { PHOTOS_MAX } from "../conversation/attachments";
import { audienceOf, destinationOf, EMPTY, isEmpty } from "../conversation/compose";
import { Composer } from "../conversation/Composer";
import { changeDraft, draftOf, useDraft } from "../conversation/drafts";
import { MayReach } from "../conversation/Reach";
import type { Peer } from "../device/api";
import { ask } from "../session";
import { count, visible } from "../text";
import { Dialog } from "../ui/Dialog";
import type { Show } from "../view";
import { headingOf, historyOf, photosOf, type Thread } from "./carried";
import { Choose } from "./Choose";

const SLOT = Symbol();
/** What the draft was made from. While that is the same, it outlasts a stray tap that closes the dialog. */
let source = "";

interface Props {
  thread: Thread;
  counterpart: Peer;
  show: Show;
  onClose: () => void;
}

export function SendOn({ thread, counterpart, show, onClose }: Props): VNode {
  const [peer, setPeer] = useState<Peer>();
  const attached = useDraft(SLOT, ({ pictures }) => pictures.length);
  const history = historyOf(thread, attached);
  async function begin(chosen: Peer): Promise<void> {
    const photos = photosOf(thread);
    const pictures = await Promise.all(photos.slice(-PHOTOS_MAX).map(async ({ key }) => (await ask("photo", { key })).data));
    const problem =
      pictures.length < photos.length ? `There is room for only the newest ${count(pictures.length, "photo")} of ${photos.length}.` : "";
    const text = `${headingOf(thread)}\n`;
    const made = [text, thread.page.id, ...photos.map(({ id }) => id)].join();
    if (made !== source || isEmpty(draftOf(SLOT))) changeDraft(SLOT, { ...EMPTY, lane: "stat", text, pictures, problem });
    source = made;
    setPeer(chosen);
  }
  return (
    <Dialog title={peer ? "Send as STAT" : "Who gets the STAT?"} onClose={onClose}>
      {peer ? (
        <>
          <Composer
            slot={SLOT}
            destination={destinationOf(peer.chat)}
            audience={audienceOf(peer, "stat")}
            placeholder="New page"
            appendix={history}
            focused
            onSent={show}
          >
            <MayReach chat={peer.chat} shown />
          </Composer>
          {history && (
            <div class="carried" tabIndex={0} role="region" aria-label="Sent below your text" dir="auto">
              {visible(history)}
            </div>
          )}
        </>
      ) : (
        <Choose withTeams usual={thread.page.mine ? [[counterpart, "As before"]] : []} onChosen={begin} />
      )}
    </Dialog>
  );
}
