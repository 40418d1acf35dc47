import type { VNode } from "preact";

import type { Measure, Sample } from "./traffic";

const [LEFT, RIGHT, TOP, BOTTOM] = [40, 336, 8, 108];
const exact = new Intl.NumberFormat(undefined, { maximumFractionDigits: 1 });
const compact = new Intl.NumberFormat(undefined, { notation: "compact" });

/** The top of an axis: a round number whose half is whole. */
function ceiling(value: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(value, 1)));
  return Math.max(1, Math.ceil(value / unit / 2)) * unit * 2;
}

/** A line chart of one or two measures, with their latest values as text. */
export function Plot({ title, lines, samples }: { title: string; lines: Measure[]; samples: Sample[] }): VNode {
  const last = samples.at(-1) ?? { time: Date.now() };
  const minutes = Math.max(1, Math.ceil((last.time - (samples[0] ?? last).time) / 60_000));
  const peak = Math.max(0, ...samples.flatMap((sample) => lines.map((line) => sample[line] ?? 0)));
  const top = ceiling(peak);
  const x = (time: number): number => RIGHT - ((last.time - time) / minutes / 60_000) * (RIGHT - LEFT);
  const y = (value: number): number => BOTTOM - (value / top) * (BOTTOM - TOP);
  const path = (line: Measure): string[] =>
    samples.map(({ time, [line]: value }, i) =>
      value === undefined ? "" : `${samples[i - 1]?.[line] === undefined ? "M" : "L"}${x(time)} ${y(value)}h.1`,
    );
  return (
    <figure class="card plot">
      <figcaption>{title}</figcaption>
      <ul>
        {lines.map((line, i) => (
          <li class={`line-${i}`}>
            <b>{last[line] === undefined ? "n/a" : exact.format(last[line])}</b> {line}
          </li>
        ))}
      </ul>
      <svg viewBox="0 0 340 128" role="img" aria-label={`Peak in the last ${minutes} min: ${exact.format(peak)}`}>
        {[0, top / 2, top].map((value) => (
          <>
            <line x1={LEFT} x2={RIGHT} y1={y(value)} y2={y(value)} />
            <text x={LEFT - 6} y={y(value) + 4} text-anchor="end">
              {compact.format(value)}
            </text>
          </>
        ))}
        <text x={LEFT} y={BOTTOM + 17}>
          {minutes} min earlier
        </text>
        <text x={RIGHT} y={BOTTOM + 17} text-anchor="end">
          {new Date(last.time).toLocaleTimeString()}
        </text>
        {lines.map((line, i) => (
          <path class={`line-${i}`} d={path(line).join("")} />
        ))}
      </svg>
    </figure>
  );
}
