"""Wardpost and other brokers under the same load: README.md. `make compare` runs it.

    WP_BUILD=build/release /usr/bin/python3 tests/compare/compare.py [--runs N] [--only nats] [--scenario accept] [--seconds S]
"""
import argparse
import collections
import itertools
import json
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys

import brokers
from conftest import BIN

TRIES = 3
OUT = pathlib.Path("build/compare")
Load = collections.namedtuple("Load", "name words figures")
# What is asked of each, and which figures of the result are compared.
LOADS = [
    Load("accept", ["accept", "--window", 512], {"accepted/s": lambda run: run["accepted_per_s"]}),
    Load("online", ["online", "--window", 256], {"online/s": lambda run: run["delivered_per_s"]}),
    Load("online at 500", ["online", "--rate", 500], {"online p50 ms": lambda run: run["end_to_end_us"]["p50"] / 1000,
                                                      "online p99 ms": lambda run: run["end_to_end_us"]["p99"] / 1000}),
    Load("team", ["fanout", "--rate", 1], {"team p50 ms": lambda run: run["end_to_end_us"]["p50"] / 1000}),
    Load("team saturated", ["fanout", "--window", 16, "--until-delivered"],
         {"team copies/s": lambda run: run["delivered_per_s"] * run["users"]}),
    Load("drain", ["drain", "--messages", 10000], {"drained/s": lambda run: run["delivered_per_s"]}),
]
FIGURES = [figure for load in LOADS for figure in load.figures]


def measure(broker, load, seconds, path):
    """Returns the result and keeps it in `path`, or returns None. Each attempt gets a new broker, because the sessions and the
    backlog of an earlier load cost some brokers much more than others."""
    for _ in range(TRIES):
        try:
            with brokers.running(broker):
                result = brokers.bench(broker, *load.words, "--users", 1000, "--seconds", seconds)
            path.write_text(json.dumps(result))
            return result
        except RuntimeError as error:
            print(f"    {error}", flush=True)
    return None


def fits(broker, load):
    return broker.stores or load.words[0] not in ("accept", "drain")


def text_of(values):
    if not values:
        return "-"
    low, middle, high = min(values), statistics.median(values), max(values)
    digits = 0 if middle >= 100 else 1 if middle >= 10 else 2 if middle >= 0.1 else 4
    return f"{middle:,.{digits}f} ({low:,.{digits}f}-{high:,.{digits}f})"


def table(rows):
    widths = [max(len(row[column]) for row in rows) for column in range(len(rows[0]))]
    for row in rows:
        print("  ".join([row[0].ljust(widths[0]), *(cell.rjust(width) for cell, width in zip(row[1:], widths[1:]))]))


def by_round(figures, name, figure):
    return {number: value for number, (value, _) in figures[name].get(figure, {}).items()}


def times(ours, theirs):
    """How often the one goes into the other in each round: rounds see the machine's good and bad minutes alike."""
    return [ours[number] / theirs[number] for number in ours if theirs.get(number)]


def tell(all_brokers, figures):
    print("\nmedian (lowest-highest)\n")
    table([["", *FIGURES], *([broker.name, *(text_of(by_round(figures, broker.name, figure).values()) for figure in FIGURES)]
                             for broker in all_brokers)])
    print("\nan acknowledgement means: the message is")
    for broker in all_brokers:
        print(f"  {broker.name} (version {broker.version()}): {broker.means}")
    for ours in (broker.name for broker in all_brokers if "Wardpost" in broker.name):
        print(f"\n{ours}, times the figure of (of latencies: less is better)")
        table([["", *FIGURES], *([broker.name, *(text_of(times(by_round(figures, ours, figure), by_round(figures, broker.name, figure)))
                                                 for figure in FIGURES)]
                                 for broker in all_brokers if "Wardpost" not in broker.name)])


def page_write(all_brokers, figures):
    """The run in the middle of each load."""
    chosen = OUT / "chosen"
    shutil.rmtree(chosen, ignore_errors=True)
    chosen.mkdir()
    for broker in all_brokers:
        for load in LOADS:
            runs = sorted(figures[broker.name].get(next(iter(load.figures)), {}).values())
            if runs:
                path = runs[len(runs) // 2][1]
                shutil.copy(path, chosen / f"{path.stem.rpartition(',')[0]}.json")
    page = OUT / "page.html"
    subprocess.run([BIN / "wardpost-bench", "report", *sorted(chosen.iterdir()), "-o", page], check=True)
    print(f"\ncurves: {page}")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # what was started is stopped then, too
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--runs", type=int, default=3, help="rounds (default 3)")
    parser.add_argument("--seconds", type=int, default=8, help="of each measurement (default 8)")
    parser.add_argument("--only", default="", help="those whose name has this word, and Wardpost")
    parser.add_argument("--scenario", choices=sorted({load.words[0] for load in LOADS}), help="this one alone")
    arguments = parser.parse_args()
    wanted = [broker for broker in brokers.every() if arguments.only.lower() in broker.name.lower() or "Wardpost, 3" in broker.name]
    shutil.rmtree(OUT, ignore_errors=True)
    (OUT / "runs").mkdir(parents=True)
    loads = [load for load in LOADS if arguments.scenario in (None, load.words[0])]
    wanted = [broker for broker in wanted if any(fits(broker, load) for load in loads)]
    figures = {broker.name: {} for broker in wanted}
    for number, load, broker in itertools.product(range(1, arguments.runs + 1), loads, wanted):
        if not fits(broker, load):
            continue
        print(f"round {number} of {arguments.runs}, {load.name}: {broker.name}", flush=True)
        path = OUT / "runs" / f"{broker.name}, {load.name}, {number}.json"
        result = measure(broker, load, arguments.seconds, path)
        for figure, take in load.figures.items():
            if result and take(result):  # a latency of nothing is none
                figures[broker.name].setdefault(figure, {})[number] = (take(result), path)
    tell(wanted, figures)
    page_write(wanted, figures)
    return 0 if all(figures.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
