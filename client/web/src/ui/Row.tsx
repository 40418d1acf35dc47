// A person, team or role in a list.
import type { ComponentChildren, VNode } from "preact";

import type { Peer } from "../device/api";
import { brief, peerName } from "../text";
import { Avatar } from "./Avatar";
import { Identity } from "./Identity";

interface RowProps {
  peer: Peer;
  style?: string;
  time?: number;
  current?: boolean;
  /** Somebody else in the list has the same name. */
  namesake?: boolean;
  onClick: () => void;
  children?: ComponentChildren;
}

export function Row({ peer, style = "", time, current, namesake, onClick, children }: RowProps): VNode {
  return (
    <li>
      <button type="button" class={`row ${style}`} aria-current={current ? "true" : undefined} onClick={onClick}>
        <Avatar peer={peer} />
        <span class="lines">
          <span class="line">
            <bdi class="name">{peerName(peer)}</bdi>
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
