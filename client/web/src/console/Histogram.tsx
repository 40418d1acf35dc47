import type { VNode } from "preact";

import type { Bucket } from "./traffic";

const duration = (us: number): string => (us < 60e6 ? `${us / 1e6} s` : `${us / 60e6} min`);

/** A bar for each range of response times, and one for the STATs that were `never` answered, if that is known. */
export function Histogram({ title, buckets, never }: { title: string; buckets: Bucket[]; never?: number }): VNode {
  const bars = buckets.map(({ up_to_us, count }, i) => {
    const from = duration(buckets[i - 1]?.up_to_us ?? 0);
    return { label: up_to_us === null ? `Over ${from}` : `${from} to ${duration(up_to_us)}`, count, kind: "" };
  });
  if (never !== undefined) bars.push({ label: "Never answered", count: never, kind: "never" });
  const peak = Math.max(1, ...bars.map(({ count }) => count));
  return (
    <figure class="card histogram">
      <figcaption>{title}</figcaption>
      <ul>
        {bars.map(({ label, count, kind }) => (
          <li class={kind}>
            <span>{label}</span> <b>{count.toLocaleString()}</b>
            <svg aria-hidden="true">
              <rect width={`${count && Math.max(0.5, (100 * count) / peak)}%`} height="100%" rx="2" />
            </svg>
          </li>
        ))}
      </ul>
    </figure>
  );
}
