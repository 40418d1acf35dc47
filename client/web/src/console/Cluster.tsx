// The cluster page: alarms, a picture of the machines and their shards, and the live plots.
import type { VNode } from "preact";

import { explain } from "../errors";
import { count, visible } from "../text";
import { Problem } from "../ui/action";
import { Icon } from "../ui/Icon";
import advice from "./advice.json";
import { type Query, useVerb } from "./api";
import { Guidance, type Severity, stepOf, type Urgency } from "./Guidance";
import { Histogram } from "./Histogram";
import { type Health, Loaded, Tag } from "./parts";
import { Plot } from "./Plot";
import { UnservedNumbers } from "./Rings";
import { POLL_MS, type Traffic } from "./traffic";

const ADVICE: Record<string, string> = advice;
const LAG_MAX = 1000; // WP_OVERVIEW_STEP_LAG_MAX
const REPLICA = { leader: "leader", synced: "in sync", behind: "catching up", down: "down or without a leader" };

interface Router {
  node: string;
  endpoint: string;
  state: "active" | "draining" | "removed";
  reachable: boolean;
  forgotten: boolean;
  condition?: "up" | "down" | "emptied" | "forming" | "rebuilding" | "removed";
  clock_off: boolean;
  disk_full: boolean;
  leads: number;
}

interface Shard {
  shard: number;
  leader: string | null;
  members: { node: string; role: string; reachable: boolean; lag: number | null }[];
}

export interface View {
  safe: boolean;
  summary: string;
  health: "ok" | "warning" | "critical";
  alarms: (Urgency & { alarm: string; subject: string; text: string })[];
  warnings?: (Urgency & { warning: string; text: string })[];
  bridges?: { name: string; up: boolean | null }[];
  next: { text: string; command: string }[];
  epoch?: number;
  nodes: Router[];
  shards: Shard[];
}

function condition(router: Router, { alarms }: View): [Health, string] {
  if (router.condition === "emptied") return ["stat", "Emptied"];
  if (router.condition === "forming") return ["urgent", "Waiting to form"];
  if (!router.reachable) return ["stat", "Down"];
  if (router.disk_full) return ["stat", "Disk full"];
  if (alarms.some(({ alarm, subject }) => alarm === "memory-full" && subject === router.node)) {
    return ["stat", "Memory full"];
  }
  if (router.forgotten) return ["urgent", "Rebuilding"];
  if (router.clock_off) return ["urgent", "Clock off"];
  return router.state === "draining" ? ["urgent", "Draining"] : ["good", "Up"];
}

function Replica({ shard, router }: { shard: Shard; router: Router }): VNode | null {
  const member = shard.members.find(({ node }) => node === router.node);
  if (!member) return null;
  let state: keyof typeof REPLICA = "behind";
  if (!router.reachable || !member.reachable || !shard.leader) state = "down";
  else if (shard.leader === router.node) state = "leader";
  else if (member.role === "voter" && member.lag !== null && member.lag <= LAG_MAX) state = "synced";
  const label = `${shard.shard ? `Shard ${shard.shard}` : "Meta group"}: ${REPLICA[state]}`;
  return (
    <span class={`replica ${state}`} role="img" aria-label={label} title={label}>
      {shard.shard || "M"}
    </span>
  );
}

function RouterCard({ router, view }: { router: Router; view: View }): VNode {
  const [health, text] = condition(router, view);
  return (
    <li class={`machine ${health}`}>
      <div class="heading">
        <b>{router.node}</b> <Tag health={health} text={text} />
      </div>
      <p class="hint">
        {router.endpoint.replace("tcp://", "")} · leads {count(router.leads, "shard")}
      </p>
      <div class="replicas">
        {view.shards.map((shard) => (
          <Replica shard={shard} router={router} />
        ))}
      </div>
    </li>
  );
}

interface Gateway {
  node: string;
  up: boolean;
  revoked: boolean;
}

function connection(node: string, up: boolean | null, { alarms }: View): [Health, string] {
  if (alarms.some(({ alarm, subject }) => alarm === "certificate-expired" && subject.split(", ").includes(node))) {
    return ["stat", "Certificate expired"];
  }
  if (up === null) return ["urgent", "Unknown"];
  return up ? ["good", "Connected"] : ["stat", "Disconnected"];
}

/** A gateway or a bridge. */
function ConnectionCard({ node, up, view }: { node: string; up: boolean | null; view: View }): VNode {
  const [health, text] = connection(node, up, view);
  return (
    <li class={`machine ${health}`}>
      <div class="heading">
        <b>{node}</b> <Tag health={health} text={text} />
      </div>
    </li>
  );
}

export interface Overview extends View {
  gateways: Gateway[];
}

/** The cluster's status and its gateways. */
export function useOverview(): Query<Overview> {
  const { data, problem, reload } = useVerb<View>("cluster status", [], { everyMs: POLL_MS });
  const list = useVerb<{ gateways: Gateway[] }>("gateway list", [], { everyMs: POLL_MS });
  const gateways = list.data?.gateways.filter(({ revoked }) => !revoked) ?? [];
  return {
    data: data && { ...data, gateways },
    problem: problem || list.problem,
    reload,
  };
}

function Picture({ view }: { view: Overview }): VNode {
  return (
    <div class="card picture">
      {!!view.bridges?.length && (
        <ul class="bridges" aria-label="Bridges">
          {view.bridges.map(({ name, up }) => (
            <ConnectionCard node={name} up={up} view={view} />
          ))}
        </ul>
      )}
      <ul class="gateways" aria-label="Gateways">
        {view.gateways.map((gateway) => (
          <ConnectionCard {...gateway} view={view} />
        ))}
      </ul>
      <ul class="routers" aria-label="Routers">
        {view.nodes.map((router) => router.state !== "removed" && <RouterCard router={router} view={view} />)}
      </ul>
      <p class="legend hint">
        Shard replicas:
        {Object.entries(REPLICA).map(([state, text]) => (
          <span>
            <span class={`replica ${state}`} /> {text}
          </span>
        ))}
        <span>M: meta group</span>
        {!!view.epoch && <span>Epoch {view.epoch} (restored or recovered)</span>}
      </p>
    </div>
  );
}

function NextSteps({ steps }: { steps: View["next"] }): VNode {
  return (
    <section class="card next" aria-label="Next steps for the administrator">
      <h2>Next steps for the administrator</h2>
      {steps.map(({ text, command }) => (
        <p>
          {visible(text)} <code>{visible(command)}</code>
        </p>
      ))}
    </section>
  );
}

/** Separates what is wrong from the clause that names a command. */
const clauses = (text: string): string[] => text.split(/; (?=[^;]*(?:see|use|run) wardpostctl )/);

const RANK: Record<Severity, number> = { critical: 0, warning: 1, notice: 2 };
const byUrgency = (a: Urgency, b: Urgency): number => RANK[a.severity] - RANK[b.severity] || (a.rises_in_s ?? 0) - (b.rises_in_s ?? 0);
const isCritical = ({ severity }: Urgency): boolean => severity === "critical";
const bannerOf = (urgency: Urgency): string => (isCritical(urgency) ? "banner problem" : "banner warning");

/** All alarms of one kind. `first` is the most urgent. */
function Alarm({ first, view }: { first: View["alarms"][number]; view: View }): VNode {
  const kind = first.alarm;
  const texts = view.alarms.filter(({ alarm }) => alarm === kind).map(({ text }) => clauses(text)[0] ?? text);
  return (
    <>
      <div class={bannerOf(first)}>
        <Icon name="warning" />
        <div>
          {texts.map((text) => (
            <h2>{visible(text)}</h2>
          ))}
          <Guidance step={stepOf(kind, first)} />
          {ADVICE[kind] && <small>For the administrator: {ADVICE[kind]}</small>}
        </div>
      </div>
      {kind === "ring-unavailable" && <UnservedNumbers key={texts[0]} />}
    </>
  );
}

function Warning({ warning, text, ...urgency }: Urgency & { warning: string; text: string }): VNode {
  const [problem, command] = clauses(text);
  return (
    <div class={bannerOf(urgency)}>
      <div>
        <b>{explain(problem)}</b>
        <Guidance step={stepOf(warning, urgency)} />
        {command && <small>For the administrator: {explain(command)}</small>}
      </div>
    </div>
  );
}

export function Cluster({ view, traffic }: { view: Query<Overview>; traffic: Traffic }): VNode {
  return (
    <>
      <h1>Cluster</h1>
      <Loaded query={view}>
        {(view) => (
          <>
            {view.warnings?.filter(isCritical).map((warning) => (
              <Warning {...warning} />
            ))}
            {view.alarms.length === 0 && view.health !== "critical" && <p class="banner calm">No alarms: {view.summary}.</p>}
            {[...view.alarms]
              .sort(byUrgency)
              .filter((row, at, rows) => rows.findIndex(({ alarm }) => alarm === row.alarm) === at)
              .map((first) => (
                <Alarm key={first.alarm} first={first} view={view} />
              ))}
            {view.warnings
              ?.filter((warning) => !isCritical(warning))
              .map((warning) => (
                <Warning {...warning} />
              ))}
            {view.alarms.length > 0 && view.next.length > 0 && <NextSteps steps={view.next} />}
            <Picture view={view} />
            <Problem text={traffic.problem} />
          </>
        )}
      </Loaded>
      <div class="plots">
        <Plot title="Messages per second" lines={["accepted", "delivered"]} samples={traffic.samples} />
        <Plot title="Commit latency (ms)" lines={["median", "p99"]} samples={traffic.samples} />
        <Plot title="Backlog (messages)" lines={["queued"]} samples={traffic.samples} />
      </div>
      {traffic.responses.length > 0 && (
        <Histogram title="Acknowledged STATs by response time, since the leading routers started" buckets={traffic.responses} />
      )}
    </>
  );
}
