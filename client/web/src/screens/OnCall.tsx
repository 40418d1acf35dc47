// Who is on call: every role, to write to or to call.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { userChat } from "../address";
import { DialIcon } from "../call/Call";
import { ReachTags } from "../roles/reach";
import { type Duty, useRota } from "../roles/rota";
import { ending, hasWords, peerName } from "../text";
import { Bar } from "../ui/Bar";
import type { Open } from "../view";

const WARNINGS = {
  partial: "Some roles may be missing, because the service did not list them all. Search for one by name, or ask the switchboard.",
  offline: "The service cannot be reached, so the holders are not known and roles may be missing. If it is urgent, call.",
};

const holderName = ({ holder, reach }: Duty): string =>
  holder ? peerName({ chat: userChat(holder.person), name: reach?.name ?? holder.name }) : "";

function DutyRow({ duty, known, open }: { duty: Duty; known: boolean; open: Open }): VNode {
  const { holder, mine, phone, reach, until } = duty;
  const holdersPhone = mine ? undefined : reach?.phone;
  const number = phone ?? holdersPhone;
  return (
    <li>
      <button type="button" class="row" onClick={() => open(duty)}>
        <span class="lines">
          <bdi class="name">{peerName(duty)}</bdi>
          <span class={known && !holder ? "detail holder vacant" : "detail holder"}>
            {holder ? <bdi>{mine ? "Yours" : holderName(duty)}</bdi> : known ? "Nobody holds it" : "Holder not known"}
            {until && ` until ${ending(until)}`} {!mine && reach?.warning !== "unknown" && <ReachTags reach={reach} />}
          </span>
        </span>
      </button>
      {number && <DialIcon name={phone ? peerName(duty) : holderName(duty)} number={number} />}
    </li>
  );
}

export function OnCall({ open, onBack }: { open: Open; onBack: () => void }): VNode {
  const [text, setText] = useState("");
  const { duties, extent } = useRota();
  const shown = duties
    .filter((duty) => hasWords(`${duty.chat} ${peerName(duty)} ${holderName(duty)}`, text))
    .sort((one, other) => peerName(one).localeCompare(peerName(other), undefined, { numeric: true }));
  return (
    <>
      <Bar title="Who is on call" onBack={onBack} />
      <div class="scroll on-call" aria-busy={extent === "loading"}>
        <input
          type="search"
          dir="auto"
          aria-label="Filter by role or holder"
          placeholder="Role or holder"
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <div role="status">{(extent === "partial" || extent === "offline") && <p class="banner warning">{WARNINGS[extent]}</p>}</div>
        <ul class="rows" aria-label="Roles">
          {shown.map((duty) => (
            <DutyRow key={duty.chat} duty={duty} known={extent !== "offline"} open={open} />
          ))}
        </ul>
        <p class="empty" role="status">
          {extent === "loading" && "Loading…"}
          {extent === "complete" && duties.length === 0 && "Your hospital has not set up any on-call roles."}
          {extent !== "loading" && duties.length > 0 && shown.length === 0 && "Nothing found."}
        </p>
      </div>
    </>
  );
}
