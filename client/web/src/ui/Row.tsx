// A person, team or role in a list.
import type { ComponentChildren, VNode } from "preact";

import type { Peer } from "../device/api";
import { brief, peerName } from "../text";
import { Avatar } from "./Avatar";
import { Identity } from "./Identity";
import { useLongPress } from "./press";

interface RowProps {
  peer: Peer;
  style?: string;
  time?: number;
  current?: boolean;
  /** Somebody else in the list has the same name. */
  namesake?: boolean;
  /** Icons beside the name. */
  marks?: ComponentChildren;
  onClick: () => void;
  onMenu?: () => void;
  children?: ComponentChildren;
}

export function Row({ peer, style = "", time, current, namesake, marks, onClick, onMenu, children }: RowProps): VNode {
  const press = useLongPress(onMenu);
  return (
    <li>
      <button type="button" class={`row ${style}`} aria-current={current ? "true" : undefined} onClick={onClick} {...press}>
        <Avatar peer={peer} />
        <span class="lines">
          <span class="line">
            <bdi class="name">{peerName(peer)}</bdi>
            {marks}
            {time !== undefined && <time>{brief(time)}</time>}
          </span>
          {namesake && (
            <span class="line detail">
              <Identity peer={peer} />
            </span>
          )}
          <span class="line detail">{children}</span>
        </span>
      </button>
    </li>
  );
}

export function Count({ unread }: { unread?: number }): VNode | null {
  if (!unread) return null;
  return (
    <span class="count">
      {unread}
      <span class="reader-only"> unread</span>
    </span>
  );
}
