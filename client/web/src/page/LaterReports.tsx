// A page's later reports, newest first. One that is a page is read and taken on its own screen.
import type { VNode } from "preact";
import { useRef } from "preact/hooks";

import { usePreviewed, useReading } from "../conversation/reading";
import { Caution, Status } from "../conversation/Status";
import { isUnread, type Message } from "../device/api";
import { isOutdated, LANES, moment, preview, textOf, visible } from "../text";
import type { Show } from "../view";

function Report({ report, show }: { report: Message; show: Show }): VNode {
  const element = useRef<HTMLLIElement>(null);
  usePreviewed(element, report);
  const { key, lane, work, written } = report;
  return (
    <li ref={element} data-key={key}>
      <div class="line">
        <span class="standing">
          <b>Later report</b>
          {lane !== "routine" && <span class={`tag ${work?.open ? lane : ""}`}>{LANES[lane]}</span>}
          <time class="detail">{moment(written)}</time>
          <Status of={report} />
          <Caution of={report} />
        </span>
        {work && (
          <button type="button" class="fold" onClick={() => show(report)}>
            Open
          </button>
        )}
      </div>
      <p class="text" dir="auto">
        {isOutdated(report) ? preview(report) : visible(textOf(report))}
      </p>
    </li>
  );
}

/** `alone`: the page has no replies that need room. */
export function LaterReports({ reports, alone, show }: { reports: Message[]; alone: boolean; show: Show }): VNode {
  const frame = useRef<HTMLDivElement>(null);
  useReading(
    frame,
    reports.filter((report) => !report.work && isUnread(report)),
  );
  return (
    <div ref={frame} class={`scroll later-reports${alone ? " alone" : ""}`} tabIndex={0} role="region" aria-label="Later reports">
      <ol>
        {[...reports].reverse().map((report) => (
          <Report key={report.key} report={report} show={show} />
        ))}
      </ol>
    </div>
  );
}
