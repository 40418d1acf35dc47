// The console's frame. It follows the cluster's health and traffic whichever page is open.
import { render, type VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { explain } from "../errors";
import { count } from "../text";
import { Problem } from "../ui/action";
import { ignoreCompositionKeys } from "../ui/composition";
import { signIn } from "./api";
import { Audit } from "./Audit";
import { Cluster, useOverview, type View } from "./Cluster";
import { Messages } from "./Messages";
import { Tag } from "./parts";
import { People } from "./People";
import { Report } from "./Report";
import { Roles } from "./Roles";
import { Teams } from "./Teams";
import { useTraffic } from "./traffic";

function Verdict({ view }: { view?: View }): VNode {
  if (!view) return <Tag health="stat" text="No connection" />;
  const worst = [...view.alarms, ...(view.warnings ?? [])].filter(({ severity }) => severity === view.health);
  const alarms = `: ${count(worst.length, "alarm")}`;
  if (view.health === "critical") return <Tag health="stat" text={`Critical${alarms}`} />;
  if (view.health === "warning") return <Tag health="urgent" text={`Warning${alarms}`} />;
  return view.safe ? <Tag health="good" text="Healthy" /> : <Tag health="urgent" text="Not in sync" />;
}

function Console({ person }: { person?: string }): VNode {
  const [hash, setHash] = useState(location.hash);
  const view = useOverview();
  const traffic = useTraffic();
  const pages: Record<string, VNode> = {
    Cluster: <Cluster view={view} traffic={traffic} />,
    People: <People />,
    Teams: <Teams />,
    Roles: <Roles />,
    Messages: <Messages alarm={view.data?.alarms.find(({ alarm }) => alarm === "stat-overdue")?.text} />,
    Report: <Report />,
    Audit: <Audit />,
  };
  const link = (name: string): string => `#${name.toLowerCase()}`;
  const open = Object.keys(pages).find((name) => link(name) === hash) ?? "Cluster";
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener("hashchange", follow);
    follow();
  }, []);
  useEffect(() => void (document.title = `${open} · Wardpost console`), [open]);
  return (
    <>
      <header>
        <img src="icon.svg" alt="" width="28" height="28" />
        <b>Wardpost console</b>
        <nav>
          {Object.keys(pages).map((name) => (
            <a href={link(name)} aria-current={name === open ? "page" : undefined}>
              {name}
            </a>
          ))}
        </nav>
        {person && <span class="hint">Signed in as {person}</span>}
        <span role="status">{(view.data ?? view.problem) && <Verdict view={view.data} />}</span>
      </header>
      <main>{pages[open]}</main>
    </>
  );
}

ignoreCompositionKeys();
// A link pasted into an open tab changes only the fragment.
addEventListener("hashchange", () => location.hash.startsWith("#token=") && location.reload());
signIn().then(
  (person) => render(<Console person={person} />, document.body),
  (error: unknown) =>
    render(
      <main>
        <h1>Wardpost console</h1>
        <Problem text={explain(error)} />
      </main>,
      document.body,
    ),
);
