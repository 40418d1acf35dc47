"""What a message costs at each stage of its way, in microseconds and in instructions: README.md.

    tools/build profile && WP_BUILD=build/profile /usr/bin/python3 tests/perf/stages.py [--seconds S] [--dir DIR] [--only time|instructions]
"""
import argparse
import collections
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from attribute import STAGES, Calls, calls_attribute, samples_attribute  # noqa: E402
from conftest import BIN, folder_for_playgrounds  # noqa: E402

SAMPLES_PER_S = 499
STACK_BYTES = 4096
SETTLE_S = 12  # shards are led where they should be
WARM_S = 4
# The program runs some 25 times slower while its instructions are counted, so the paced load is that much slower, too.
# The first leaves nothing behind that would be written during the second.
LOADS = {"online": {"time": ["online", "--rate", "5000"], "instructions": ["online", "--rate", "200"]},
         "accept": {"time": ["accept"], "instructions": ["accept"]}}
PUBLISHED = "wp_session_on_publish"  # is called once for each message
COUNTED = """#!/bin/sh
GLIBC_TUNABLES=glibc.cpu.x86_rep_movsb_threshold=1073741824 exec valgrind --tool=callgrind --instr-atstart=no \\
    --callgrind-out-file={folder}/{program}.%p {real} "$@"
"""


def say(*words, **options):
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, check=True, timeout=200, **options).stdout


class Cluster:
    """Three routers and a gateway, started by the wardpostctl in `programs`."""

    def __init__(self, programs, folder):
        self.control = [programs / "wardpostctl", "--dir", folder]
        self.folder = folder

    def __enter__(self):
        info = json.loads(say(*self.control, "playground", "up", "--routers", 3, "-o", "json"))
        self.routers = info["routers"]
        self.programs = {node["pid"]: kind for kind in ("router", "gateway") for node in info[f"{kind}s"]}
        time.sleep(SETTLE_S)
        return self

    def __exit__(self, *_):
        subprocess.run([*self.control, "playground", "down"], capture_output=True, timeout=60, check=False)

    def accepted(self):
        total = 0
        for router in self.routers:
            with urllib.request.urlopen(f"http://{router['management']}/metrics", timeout=10) as page:
                total += int(re.search(r"^wardpost_router_accepted_total (\d+)", page.read().decode(), re.MULTILINE)[1])
        return total


@contextlib.contextmanager
def load(cluster, words, seconds):
    """Runs wardpost-bench meanwhile. The first, short run makes the people and the caches warm."""
    bench = [str(BIN / "wardpost-bench"), *words, "--playground", str(cluster.folder), "--prefix", words[0]]
    say(*bench, "--seconds", 1, "--warmup", 1)
    running = subprocess.Popen([*bench, "--seconds", str(seconds + 60)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        time.sleep(WARM_S)
        yield
        if running.poll() is not None:
            raise SystemExit(f"the load ended early: {' '.join(bench)}")
    finally:
        running.terminate()
        running.wait(timeout=60)


def time_measure(cluster, words, seconds, folder):
    """Microseconds a message by stage: how often each stage was found at work."""
    data = folder / "samples"
    with load(cluster, words, seconds):
        before = cluster.accepted()
        say("perf", "record", "-a", "-F", SAMPLES_PER_S, "--call-graph", f"dwarf,{STACK_BYTES}", "-o", data, "--", "sleep", seconds)
        messages = cluster.accepted() - before
    text = say("perf", "script", "-i", data, "--no-inline", "-F", "pid,ip,sym,dso")
    return {stage: count * 1e6 / SAMPLES_PER_S / messages for stage, count in samples_attribute(text.splitlines(), cluster.programs).items()}


def instructions_measure(cluster, words, seconds, folder):
    """Instructions a message by stage, of programs but not of the kernel."""
    def tell(*command):
        for running in [subprocess.Popen(["callgrind_control", *command, str(pid)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                        for pid in cluster.programs]:
            running.wait(timeout=60)

    tell("-i", "on")
    with load(cluster, words, seconds):
        tell("-d")  # which begins to count anew
        for old in folder.glob("wardpost-*.*"):
            old.unlink()
        time.sleep(seconds)
        tell("-d")
    tell("-i", "off")
    total, messages = collections.Counter(), 0
    for path in folder.glob("wardpost-*.*.*"):
        with path.open(encoding="utf-8") as lines:
            calls = Calls(lines)
        total.update(calls_attribute(calls, path.name.removeprefix("wardpost-").partition(".")[0]))
        messages += calls.counts[PUBLISHED]
    return {stage: count / messages for stage, count in total.items()}


def counting_programs(folder, script=COUNTED):
    """Programs whose servers run under valgrind: wardpostctl starts those beside it."""
    folder.mkdir()
    shutil.copy(BIN / "wardpostctl", folder)
    for program in ("wardpost-router", "wardpost-gateway"):
        (folder / program).write_text(script.format(folder=folder, program=program, real=BIN / program), encoding="utf-8")
        (folder / program).chmod(0o755)
    return folder


def table(columns):
    names = list(columns)
    print(f"| stage | {' | '.join(names)} |\n|---|{'---|' * len(names)}")
    for stage in STAGES:
        cells = [f"{columns[name].get(stage, 0):,.{'0' if 'instructions' in name else '1'}f}" for name in names]
        print(f"| {stage} | {' | '.join(cells)} |")
    print(f"| **together** | {' | '.join(f'{sum(columns[name].values()):,.0f}' for name in names)} |")


def arguments_of(doc):
    parser = argparse.ArgumentParser(description=doc.partition("\n")[0])
    parser.add_argument("--seconds", type=int, default=10, help="of each measurement (default 10)")
    parser.add_argument("--dir", type=pathlib.Path, default=folder_for_playgrounds(), help="scratch folder on a real disk; must not exist")
    if missing := [program for program in ("perf", "valgrind") if not shutil.which(program)]:
        parser.error(f"{' and '.join(missing)} needed: apt install linux-perf valgrind")
    return parser


def main():
    parser = arguments_of(__doc__)
    parser.add_argument("--only", choices=("time", "instructions"))
    arguments = parser.parse_args()
    folder = arguments.dir.resolve()
    folder.mkdir(parents=True)
    os.environ["LC_ALL"] = "C"
    columns = {}
    try:
        for what, measure, unit in (("time", time_measure, "us"), ("instructions", instructions_measure, "instructions")):
            if arguments.only in (None, what):
                programs = BIN if what == "time" else counting_programs(folder / "counted")
                with Cluster(programs, folder / what) as cluster:
                    for name, words in LOADS.items():
                        columns[f"{name}, {unit}"] = measure(cluster, words[what], arguments.seconds, programs if what != "time" else folder)
        table(columns)
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
