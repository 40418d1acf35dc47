"""What a message asks of the machine: system calls, allocations, copies of its body, bytes written: README.md.

    WP_BUILD=build/release /usr/bin/python3 tests/perf/counts.py [--seconds S] [--dir DIR]
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import time
import urllib.request

from stages import BIN, Cluster, arguments_of, counting_programs, load, say

LOADS = {"accept": ["accept"], "online, 500/s": ["online", "--rate", "500"], "online, 5,000/s": ["online", "--rate", "5000"]}
LIBC = "/lib/x86_64-linux-gnu/libc.so.6"
ALLOCATORS = ("malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc")
SECTOR_BYTES = 512
COPIED_BYTES, COPIED_MESSAGES = (1024, 9216), 200  # what more a larger body has copied is the body
COPYING = """#!/bin/sh
exec valgrind --tool=dhat --mode=copy --dhat-out-file={folder}/{program}.%p {real} "$@"
"""


@contextlib.contextmanager
def allocations_seen():
    """Events of perf for each call of an allocator, of any program."""
    subprocess.run(["perf", "probe", "-q", "-d", "probe_libc:*"], capture_output=True, check=False)
    for name in ALLOCATORS:
        say("perf", "probe", "-q", "-x", LIBC, name)
    try:
        yield [f"probe_libc:{name}" for name in ALLOCATORS]
    finally:
        say("perf", "probe", "-q", "-d", "probe_libc:*")


def events_count(pids, events, seconds):
    """How often each event happened in these processes."""
    answer = subprocess.run(["perf", "stat", "-x", ",", "-e", ",".join(events), "-p", ",".join(map(str, pids)), "--", "sleep", str(seconds)],
                            capture_output=True, text=True, check=True, timeout=200).stderr
    rows = [line.split(",") for line in answer.splitlines() if line.count(",") > 2]
    return {row[2]: int(row[0]) for row in rows if row[0].isdigit()}


def written(cluster):
    """KiB that the disk of the playground got, from anybody, and the synced log writes of the routers."""
    device = os.stat(cluster.folder).st_dev
    sectors = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text(encoding="ascii").split()[6]
    syncs = 0
    for router in cluster.routers:
        with urllib.request.urlopen(f"http://{router['management']}/metrics", timeout=10) as page:
            syncs += int(re.search(r"^wardpost_router_log_syncs_total (\d+)", page.read().decode(), re.MULTILINE)[1])
    return int(sectors) * SECTOR_BYTES / 1024, syncs


def counts_measure(cluster, words, seconds):
    """The column of one load."""
    calls, switches = "raw_syscalls:sys_enter", "context-switches"
    with load(cluster, words, 4 * seconds), allocations_seen() as allocations:
        before, (size, syncs) = cluster.accepted(), written(cluster)
        time.sleep(seconds)
        messages, (size_after, syncs_after) = cluster.accepted() - before, written(cluster)
        column = {"synced writes": (syncs_after - syncs) / messages,
                  "KiB written to the disk": (size_after - size) / messages}
        for name, events in (("system calls", [calls]), ("context switches", [switches]), ("allocations", allocations)):
            before = cluster.accepted()
            found = events_count(cluster.programs, events, seconds)
            column[name] = sum(found.values()) / (cluster.accepted() - before)
    return column


def copied(folder, size):
    """{kind of process: bytes that it copied for each message with a body of `size` bytes}."""
    programs = counting_programs(folder / f"copying-{size}", COPYING)
    with Cluster(programs, folder / f"copied-{size}") as cluster:
        say(BIN / "wardpost-bench", "online", "--playground", cluster.folder, "--users", 20, "--size", size, "--rate", 10,
            "--warmup", 1, "--seconds", 60, "--messages", COPIED_MESSAGES)
    return {kind: sum(point["tb"] for path in programs.glob(f"wardpost-{kind}.*")
                      for point in json.loads(path.read_text(encoding="utf-8"))["pps"]) / COPIED_MESSAGES
            for kind in ("router", "gateway")}


def copies_measure(folder):
    """How often a body is copied in each kind of process."""
    small, large = (copied(folder, size) for size in COPIED_BYTES)
    return {kind: (large[kind] - small[kind]) / (COPIED_BYTES[1] - COPIED_BYTES[0]) for kind in small}


def main():
    arguments = arguments_of(__doc__).parse_args()
    folder = arguments.dir.resolve()
    folder.mkdir(parents=True)
    os.environ["LC_ALL"] = "C"
    try:
        columns = {}
        for name, words in LOADS.items():
            with Cluster(BIN, folder / words[-1]) as cluster:
                columns[name] = counts_measure(cluster, words, arguments.seconds)
        print(f"| a message | {' | '.join(columns)} |\n|---|{'---|' * len(columns)}")
        for row in next(iter(columns.values())):
            print(f"| {row} | {' | '.join(f'{column[row]:.1f}' for column in columns.values())} |")
        copies = copies_measure(folder)
        print(f"\ncopies of the body: {copies['gateway']:.1f} in the gateway, {copies['router']:.1f} in the three routers together")
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
