// Turns the routers' counters into the samples of the live plots.
import { useEffect, useRef, useState } from "preact/hooks";

import { useVerb } from "./api";

export const POLL_MS = 2000;
const HISTORY_MS = 10 * 60_000;

export interface Bucket {
  up_to_us: number | null;
  count: number;
}

interface Counters {
  node: string;
  boot: number;
  uptime_s: number;
  accepted: number;
  delivered: number;
  queued: number;
  commits: Bucket[];
  responses: Bucket[];
}

export type Measure = "accepted" | "delivered" | "median" | "p99" | "queued";
/** A measure that is unknown is absent, and leaves a gap in its plot. */
export type Sample = { time: number } & Partial<Record<Measure, number>>;

export interface Traffic {
  samples: Sample[];
  /** Empty while it is unknown. */
  responses: Bucket[];
  problem: string;
}

const sum = (numbers: number[]): number => numbers.reduce((total, number) => total + number, 0);

/** Interpolates within a bucket, as Prometheus does. */
function quantileMs(buckets: Bucket[], quantile: number): number | undefined {
  let rank = quantile * sum(buckets.map(({ count }) => count));
  let lower = 0;
  for (const { up_to_us, count } of buckets) {
    const upper = up_to_us ?? lower;
    if (count > 0 && rank <= count) return (lower + ((upper - lower) * rank) / count) / 1000;
    rank -= count;
    lower = upper;
  }
  return undefined;
}

function measure(before: Counters[], routers: Counters[]): Omit<Sample, "time"> {
  const queued = sum(routers.map((router) => router.queued));
  const pairs = routers.flatMap((now) =>
    before
      .filter((then) => then.node === now.node && then.boot === now.boot && then.uptime_s < now.uptime_s)
      .map((then) => ({ then, now })),
  );
  if (pairs.length < routers.length) return { queued };
  const rate = (name: "accepted" | "delivered"): number =>
    sum(pairs.map(({ then, now }) => (now[name] - then[name]) / (now.uptime_s - then.uptime_s)));
  const buckets = (routers[0]?.commits ?? []).map(({ up_to_us }, i) => ({
    up_to_us,
    count: sum(pairs.map(({ then, now }) => (now.commits[i]?.count ?? 0) - (then.commits[i]?.count ?? 0))),
  }));
  const [median, p99] = [quantileMs(buckets, 0.5), quantileMs(buckets, 0.99)];
  return { queued, accepted: rate("accepted"), delivered: rate("delivered"), median, p99 };
}

function responsesOf(routers: Counters[]): Bucket[] {
  return (routers[0]?.responses ?? []).map(({ up_to_us }, i) => ({
    up_to_us,
    count: sum(routers.map(({ responses }) => responses[i]?.count ?? 0)),
  }));
}

export function useTraffic(): Traffic {
  const { data, problem } = useVerb<{ routers: Counters[] }>("cluster traffic", [], { everyMs: POLL_MS });
  const before = useRef<Counters[]>([]);
  const [samples, setSamples] = useState<Sample[]>([]);
  useEffect(() => {
    const sample = { time: Date.now(), ...(data && measure(before.current, data.routers)) };
    before.current = data?.routers ?? [];
    setSamples([...samples.filter(({ time }) => time > sample.time - HISTORY_MS), sample]);
  }, [data]);
  return { samples, responses: responsesOf(data?.routers ?? []), problem };
}
