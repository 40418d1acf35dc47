"""So many devices are connected at once: what each takes of its gateway's memory, plain and with TLS. README.md.

    WP_BUILD=build/release /usr/bin/python3 tests/perf/held.py [--devices N] [--dir DIR]
"""
import argparse
import json
import pathlib
import signal
import subprocess
import time

from slopes import BIN, SETTLE_S, Cluster, folder_for_playgrounds

from conftest import wait_until

GATEWAYS = 2
GENERATORS = ("east", "west")  # two, and two gateways, since a process may have no more than 20,000 descriptors on some machines
HELD_S = 20


def connections(cluster):
    return sum(cluster.metric(gateway["id"], "wardpost_gateway_connections") for gateway in cluster.nodes("gateway"))


def generator(cluster, prefix, users, way):
    """Its devices stay connected until it is ended; ten of them get a message each second."""
    words = ["online", "--users", users, "--senders", 1, "--rate", 10, "--seconds", 600, "--prefix", prefix, *way]
    with open(cluster.dir / f"{prefix}.log", "w") as log:
        return subprocess.Popen(list(map(str, [BIN / "wardpost-bench", *words, "--playground", cluster.dir, "--json", "-"])),
                                stdout=subprocess.PIPE, stderr=log)


def all_there(cluster, running, count):
    for prefix, process in zip(GENERATORS, running):
        if process.poll() is not None:
            raise SystemExit((cluster.dir / f"{prefix}.log").read_text().strip().splitlines()[-1])
    return connections(cluster) >= count


def hold(folder, devices, way):
    users = -(-devices // len(GENERATORS))
    with Cluster(folder, "--routers", 3, "--gateways", GATEWAYS) as cluster:
        time.sleep(SETTLE_S)
        before = cluster.memory("gateway")
        running = [generator(cluster, prefix, users, way) for prefix in GENERATORS]
        try:
            wait_until(lambda: all_there(cluster, running, len(GENERATORS) * (users + 1)), 120, f"{devices} connections")
            time.sleep(HELD_S)
            held, grown = connections(cluster), GATEWAYS * (cluster.memory("gateway") - before)
        finally:
            for process in running:
                process.send_signal(signal.SIGTERM)
            texts = [process.communicate(timeout=60)[0] for process in running]
    runs = list(map(json.loads, texts))
    print(f"{'TLS' if way else 'plain'}: {held:,.0f} connections after {HELD_S} s, {grown / held:.2f} KiB of the gateways for each; "
          f"{sum(run['reconnects'] for run in runs)} were lost, {sum(run['undelivered'] for run in runs)} messages did not arrive", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--devices", type=int, default=20000, help="default 20000")
    parser.add_argument("--dir", type=pathlib.Path, default=folder_for_playgrounds(), help="scratch folder on a real disk; must not exist")
    arguments = parser.parse_args()
    for way in ([], ["--tls"]):
        hold(arguments.dir.resolve(), arguments.devices, way)


if __name__ == "__main__":
    main()
