// Buttons and links that hand a telephone number to the device's dialler, which asks before it calls.
import type { ComponentChildren, VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import { formatAddress, isGroup, parseAddress } from "../address";
import type { Peer } from "../device/api";
import { ask, useLoaded } from "../session";
import { peerName } from "../text";
import { Dialog } from "../ui/Dialog";
import { hasKeyboard } from "../ui/focus";
import { Icon, IconButton } from "../ui/Icon";
import { dialAddress } from "./dial";
import { splitAtNumbers } from "./numbers";

const NO_NUMBER = "No telephone number is listed. Ask your hospital's switchboard.";
const NO_GROUP_NUMBER = "A group has no telephone number. To call a member, open the group's Details.";

interface DialProps {
  number: string;
  look: string;
  label?: string;
  children: ComponentChildren;
}

/** A computer without a dialler may replace the page with an error, and messages would stop. There it opens another tab. */
function Dial({ number, look, label, children }: DialProps): VNode {
  return (
    <a class={look} href={dialAddress(number)} target={hasKeyboard() ? "_blank" : undefined} aria-label={label} title={label}>
      {children}
    </a>
  );
}

/** At a computer it shows the number, for the telephone on the desk. */
function CallButton({ number, children }: { number: string; children: ComponentChildren }): VNode {
  if (!dialAddress(number))
    return (
      <p class="no-number">
        Dial by hand: <bdi dir="ltr">{number}</bdi>
      </p>
    );
  return (
    <Dial number={number} look="button call">
      <Icon name="call" />
      <span>
        {children} {hasKeyboard() && <bdi dir="ltr">{number}</bdi>}
      </span>
    </Dial>
  );
}

/** `discreet` leaves out the name. */
export function CallPeer({ peer, discreet = false }: { peer: Peer; discreet?: boolean }): VNode {
  if (!peer.phone) return <p class="no-number extra">{isGroup(peer.chat) ? NO_GROUP_NUMBER : NO_NUMBER}</p>;
  return <CallButton number={peer.phone}>Call {discreet ? "now" : <bdi>{peerName(peer)}</bdi>}</CallButton>;
}

/** For the header of a conversation. */
export function CallIcon({ peer }: { peer: Peer }): VNode {
  const { value } = useLoaded(
    () => ask("profile", { user: formatAddress(parseAddress(peer.chat)) }),
    [peer.chat],
    ({ event }) => event === "names",
  );
  return <DialIcon name={peerName(peer)} number={value?.phone ?? peer.phone} />;
}

/** For a list, whose numbers are known already. */
export function DialIcon({ name, number }: { name: string; number?: string }): VNode {
  const [asked, setAsked] = useState(false);
  const label = `Call ${name}`;
  return (
    <>
      {number && dialAddress(number) && !hasKeyboard() ? (
        <Dial number={number} look="icon-button call" label={label}>
          <Icon name="call" />
        </Dial>
      ) : (
        <IconButton name="call" label={label} onClick={() => setAsked(true)} />
      )}
      {asked && (
        <Dialog title={label} onClose={() => setAsked(false)}>
          {number ? <CallButton number={number}>Call</CallButton> : <p>{NO_NUMBER}</p>}
        </Dialog>
      )}
    </>
  );
}

/** A text whose telephone numbers are links. */
export function Linked({ text }: { text: string }): VNode {
  const pieces = useMemo(() => splitAtNumbers(text), [text]);
  const link = (number: string): VNode => (
    <Dial number={number} look="number">
      <bdi dir="ltr">{number}</bdi>
    </Dial>
  );
  return <>{pieces.map((piece, at) => (at % 2 && dialAddress(piece) ? link(piece) : piece))}</>;
}
