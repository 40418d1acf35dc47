"""All devices lose their TLS connections at once: when are they back, and how long does a STAT message take meanwhile? README.md.

    WP_BUILD=build/release /usr/bin/python3 tests/perf/storm.py [--devices N] [--dir DIR]
"""
import argparse
import json
import os
import pathlib
import subprocess
import threading
import time

from slopes import BIN, SETTLE_S, Cluster, folder_for_playgrounds

import rawmqtt

SENDERS = 20  # each may send 60 STAT messages a minute
PACE_S = 0.06
STAT = [(0x26, ("wp-priority", "stat"))]
SECONDS = 24  # measured by wardpost-bench; the storm comes in the middle
STORM = b"back after the storm"  # what wardpost-bench tells from then on


def inbox_count(device, got):
    """Takes STAT messages until the connection ends."""
    try:
        while True:
            got.append(device.take(timeout=60))
    except (rawmqtt.Closed, TimeoutError, OSError):
        pass


def storm_watch(stream, begun):
    """Appends when the storm began, and reads until the end."""
    said = b""
    for piece in iter(lambda: os.read(stream.fileno(), 4096), b""):
        said = (said + piece)[-8192:]
        if not begun and STORM in said:
            begun.append(time.monotonic())


def stat_while(cluster, running):
    """(when it was sent, seconds until the PUBACK) of STAT messages, one after the other, and how many arrived."""
    secrets = cluster.provision({"ward": ["board"], **{f"nurse-{i}": ["pager"] for i in range(SENDERS)}})
    board = rawmqtt.Device(cluster.endpoint(), "ward/board", secrets.pop("ward/board"))
    board.subscribe()
    got, times = [], []
    reader = threading.Thread(target=inbox_count, args=(board, got))
    reader.start()
    senders = [rawmqtt.Device(cluster.endpoint(), username, secret) for username, secret in secrets.items()]
    while running.poll() is None:
        sent = time.monotonic()
        answer = senders[len(times) % SENDERS].publish("ward", "bed 4", extra=STAT)
        assert answer.code == 0, answer
        times.append((sent, time.monotonic() - sent))
        time.sleep(PACE_S)
    time.sleep(2)
    board.close()
    reader.join()
    return times, len(got)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--devices", type=int, default=10000, help="default 10000")
    parser.add_argument("--dir", type=pathlib.Path, default=folder_for_playgrounds(), help="scratch folder on a real disk; must not exist")
    arguments = parser.parse_args()
    with Cluster(arguments.dir.resolve(), "--routers", 3, "--gateways", 2) as cluster:
        time.sleep(SETTLE_S)
        command = [BIN / "wardpost-bench", "connect", "--playground", cluster.dir, "--users", arguments.devices, "--seconds", SECONDS, "--tls", "--json", "-"]
        with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as running:
            begun = []
            watcher = threading.Thread(target=storm_watch, args=(running.stderr, begun))
            watcher.start()
            times, arrived = stat_while(cluster, running)
            watcher.join()
            text = running.stdout.read()
    if running.returncode:
        raise SystemExit(f"wardpost-bench ended with {running.returncode}")
    storm = json.loads(text)["connections"]
    print(f"{arguments.devices} devices back after {storm['back_after_s']:.1f} s, all: {storm['all_back']}; {len(times)} STAT messages accepted, {arrived} arrived")
    meanwhile = sorted((taken, sent - begun[0]) for sent, taken in times if 0 <= sent - begun[0] <= storm["back_after_s"])
    slowest, when = meanwhile[-1]
    print(f"STAT meanwhile: {len(meanwhile)}; p50 {1000 * meanwhile[len(meanwhile) // 2][0]:.0f} ms, p99 "
          f"{1000 * meanwhile[len(meanwhile) * 99 // 100][0]:.0f} ms, slowest {1000 * slowest:.0f} ms, sent {when:.1f} s after the loss")


if __name__ == "__main__":
    main()
