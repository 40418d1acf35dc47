"""The goals for throughput and latency, each as the median of runs on new playgrounds: README.md. `make goals` runs it.

    WP_BUILD=build/release /usr/bin/python3 tests/perf/goals.py [--runs N] [--tries N] [--against FOLDER] [LOAD ...]
"""
import argparse
import collections
import pathlib
import signal
import statistics
import sys

from slopes import BIN, Cluster, folder_for_playgrounds

from conftest import wait_until

MEMBERS = 1000
STOLEN_MUCH = 0.02
Load = collections.namedtuple("Load", "routers words figures")
Figure = collections.namedtuple("Figure", "title take least most", defaults=(None, None))


def accepted(run):
    return run["accepted_per_s"]


def delivered(run):
    return run["delivered_per_s"]


def latency(title, quantile, most):
    return Figure(f"{title}: {quantile} ms", lambda run: run["end_to_end_us"][quantile] / 1000, most=most)


def routine_kept(run):
    return 100 * run["beside"]["accepted_per_s"] / run["alone"]["routine_per_s"]


LOADS = {
    "accept": Load(3, "accept --seconds 6", [Figure("accepted/s", accepted, 40000)]),
    "accept-1": Load(1, "accept --seconds 6", [Figure("accepted/s, one router", accepted, 90000)]),
    "online": Load(3, "online --seconds 6", [Figure("online, delivered/s", delivered, 20000)]),
    "tls": Load(3, "online --seconds 6 --tls", [Figure("online over TLS, delivered/s", delivered)]),
    "500": Load(3, "online --seconds 6 --rate 500", [latency("online at 500/s", "p50", 1.2), latency("online at 500/s", "p99", 5)]),
    "5000": Load(3, "online --seconds 6 --rate 5000", [latency("online at 5,000/s", "p50", 2), latency("online at 5,000/s", "p99", 10)]),
    "mixed": Load(3, "mixed --seconds 8", [latency("STAT beside saturation", "p50", None), latency("STAT beside saturation", "p99", 15),
                                           Figure("what routine keeps beside STAT, %", routine_kept, 50)]),
    "drain": Load(3, "drain", [Figure("100,000 queued, drained/s", delivered, 80000)]),
    "team": Load(3, f"fanout --users {MEMBERS} --seconds 8 --rate 4", [latency("last of a team of 1,000", "p50", 10),
                                                                       latency("last of a team of 1,000", "p99", 25)]),
    "team-tls": Load(3, f"fanout --users {MEMBERS} --seconds 8 --rate 4 --tls", [latency("last of that team over TLS", "p50", None),
                                                                                 latency("last of that team over TLS", "p99", None)]),
    "busy-team": Load(3, f"fanout --users {MEMBERS} --seconds 20 --window 16",
                      [Figure("deliveries/s to that team, 20 s", lambda run: MEMBERS * delivered(run), 200000)]),
}


def settled(cluster):
    """Leaders are where they go by themselves ten seconds after a start, which would be in the middle of a run."""
    shards = cluster.ctl_json("cluster", "status", check=None)["shards"]
    elsewhere = [shard["shard"] for shard in shards if shard["shard"] > 0 and shard["leader"] != "router-1"]
    for shard in elsewhere:
        cluster.ctl("shard", "transfer", shard, "router-1", check=None)
    return not elsewhere


def ticks():
    """Of all processors: those in which a virtual machine's host ran something else, and all (proc(5), /proc/stat)."""
    counts = list(map(int, pathlib.Path("/proc/stat").read_text().split()[1:9]))
    return counts[-1], sum(counts)


def measure(load, programs, folder):
    """The servers are those in `programs`; the generator is always that of this build."""
    cluster = Cluster(folder, "--routers", load.routers, *(["--reactors", 1] if load.routers > 1 else []))
    cluster.control = programs / "wardpostctl"
    with cluster:
        wait_until(lambda: settled(cluster), 60, "leaders that stay")
        return cluster.bench(*load.words.split())


def round_quiet(load, builds, tries):
    """One run of each build, again while the host takes much: (what it took of the quietest try, its runs, tries)."""
    done = []
    while len(done) < tries and not any(share <= STOLEN_MUCH for share, _ in done):
        before = ticks()
        runs = [measure(load, programs, folder_for_playgrounds()) for programs in builds]
        stolen, passed = (now - then for now, then in zip(ticks(), before))
        done.append((stolen / passed, runs))
    return (*min(done, key=lambda one: one[0]), len(done))


def spread(values):
    middle = statistics.median(values)
    digits = 0 if middle >= 50 else 1 if middle >= 3 else 2
    return f"{middle:,.{digits}f} ({min(values):,.{digits}f}-{max(values):,.{digits}f})"


def verdict(figure, values):
    goal, middle = figure.least or figure.most, statistics.median(values)
    if not goal:
        return ""
    return f"{goal:,}" if (middle >= goal if figure.least else middle <= goal) else f"{goal:,} **missed**"


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # what was started is stopped then, too
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("loads", nargs="*", metavar="LOAD", help=f"of {', '.join(LOADS)} (default: all, 3 minutes a run)")
    parser.add_argument("--runs", type=int, default=5, help="of each load (default 5)")
    parser.add_argument("--tries", type=int, default=1,
                        help="of a run while a virtual machine's host takes over 2 %% of the time; the quietest counts, whatever it measured (default 1)")
    parser.add_argument("--against", type=pathlib.Path, metavar="FOLDER", help="the programs of another build, measured in turn with these")
    arguments = parser.parse_args()
    builds = [BIN, *([arguments.against.resolve()] if arguments.against else [])]
    if min(arguments.runs, arguments.tries) < 1 or set(arguments.loads) - set(LOADS):
        parser.error(f"give one run and one try or more, and loads of {', '.join(LOADS)}")
    if not (builds[-1] / "wardpostctl").exists():
        parser.error(f'no wardpostctl in "{builds[-1]}": name the folder bin of a build')
    print(f"| median (lowest-highest) | goal | this build |{' the other |' * (len(builds) - 1)}\n|{'---|' * (len(builds) + 2)}")
    for name in arguments.loads or LOADS:
        rounds = []
        for number in range(1, arguments.runs + 1):
            print(f"{name}: run {number} of {arguments.runs}", end="\r", file=sys.stderr, flush=True)
            rounds.append(round_quiet(LOADS[name], builds, arguments.tries))
        shares, rounds, tries = zip(*rounds)
        if sum(tries) > arguments.runs:
            print(f"{name}: {sum(tries) - arguments.runs} runs were made again, since the host was busy", file=sys.stderr)
        if statistics.mean(shares) > STOLEN_MUCH:
            print(f"{name}: the host took {100 * statistics.mean(shares):.0f} % of the processors' time; these figures say little", file=sys.stderr)
        for figure in LOADS[name].figures:
            values = [[figure.take(run) for run in runs] for runs in zip(*rounds)]
            print(f"| {figure.title} | {verdict(figure, values[0])} | {' | '.join(map(spread, values))} |", flush=True)


if __name__ == "__main__":
    main()
