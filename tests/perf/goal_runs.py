"""The measurements behind goals.py. Each function runs one round on new clusters and returns its figures.

The speed of a shared machine varies by a quarter within minutes. Two builds are therefore loaded at the same
time wherever the figure allows it. Saturated rates and latencies need the whole machine, so there the builds
take turns. A comparison has the sides OURS and BASELINE, and even rounds take them in reverse order.
"""
import contextlib
import functools
import pathlib
import statistics
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import brokers
import generator
import machine
from brokers import Broker, Cluster
from generator import Load, Result, complete

Round = dict[str, Any]
OURS, BASELINE = "ours", "baseline"
MEMBERS = 1000

PLAIN = "accept"
TO_PERSONS = "accept --persons recipients"
CHAT = "accept --persons all"
TO_ONLINE_PERSONS = "online --persons recipients"
TEAM = f"fanout --users {MEMBERS}"
TEAM_FROM_PERSON = f"{TEAM} --persons all"
TEAM_FROM_INTEGRATION = f"{TEAM} --persons recipients"
SATURATED_TEAM = f"{TEAM_FROM_PERSON} --window 16"
# The probe's people have nothing to do with the load. Each of them may send 60 STAT messages a minute.
PROBE = "stat --persons all --users 50 --senders 100 --prefix stat"
SINGLE_INTERVAL_MS = 2013  # An exact 2 s would always meet the servers' timers in the same phase.
RUN_S = 60  # A shorter run would end before the store has begun to compact.

IDLE_CORES = 0.1  # Below this use, a cluster has finished its flushes and compactions.
IDLE_STEP_S = 0.25
IDLE_WAIT_S = 60
WINDOW_S = 10
OFFERED_RATES = (250, 1000, 2000, 3000, 4000, 5000, 6500, 8000, 10_000, 12_500, 15_000, 20_000, 25_000,
                 30_000, 40_000)
STREAM_COUNTS = (1, 2, 4, 8, 16, 32, 64, 128)


class Settings(NamedTuple):
    baseline: pathlib.Path  # The folder with its programs.
    generator: pathlib.Path
    scale: float  # This multiplies every measured time.
    reverse: bool

    def seconds(self, usual: float) -> int:
        return max(1, round(usual * self.scale))

    def sides(self) -> list[tuple[str, pathlib.Path]]:
        sides = [(OURS, brokers.PROGRAMS), (BASELINE, self.baseline)]
        return sides[::-1] if self.reverse else sides

    def run(self, broker: Broker, command: str, seconds: float) -> Result:
        return generator.run(self.generator, broker, command, self.seconds(seconds))


@contextlib.contextmanager
def both_clusters(settings: Settings, baseline_fallback: bool = True) -> Iterator[dict[str, Cluster]]:
    with contextlib.ExitStack() as stack:
        clusters = {side: Cluster(programs, fallback=side == OURS or baseline_fallback)
                    for side, programs in settings.sides()}
        yield {side: stack.enter_context(brokers.running(cluster)) for side, cluster in clusters.items()}


@contextlib.contextmanager
def paused_loads(settings: Settings, clusters: dict[str, Cluster], command: str) -> Iterator[dict[str, Load]]:
    """Starts a closed loop on each cluster, warms the clusters up together, and leaves them idle."""
    def prepare(load: Load) -> None:
        load.await_measuring()
        load.pause()  # The side that has enrolled its people first must not get a longer warm-up.

    with contextlib.ExitStack() as stack:
        loads = {side: stack.enter_context(generator.started(settings.generator, cluster, command))
                 for side, cluster in clusters.items()}
        with ThreadPoolExecutor() as pool:
            list(pool.map(prepare, loads.values()))
        run_slice(loads.values(), settings.seconds(2))
        await_idle(clusters.values())
        yield loads


def run_slice(loads: Iterable[Load], seconds: float) -> int:
    """Lets paused loads run together, and returns the index of the lap that has their figures."""
    loads = list(loads)
    for load in loads:
        load.resume()
    time.sleep(seconds)
    with ThreadPoolExecutor() as pool:
        return max(pool.map(Load.pause, loads))


def await_idle(clusters: Iterable[Cluster]) -> None:
    """Waits until the servers have done the work that a load has left behind."""
    clusters = list(clusters)
    for _ in range(round(IDLE_WAIT_S / IDLE_STEP_S)):
        before = [cluster.cpu_s() for cluster in clusters]
        time.sleep(IDLE_STEP_S)
        used = [cluster.cpu_s() - then for cluster, then in zip(clusters, before)]
        if max(used) < IDLE_CORES * IDLE_STEP_S:
            return
    raise RuntimeError(f"the servers are still busy {IDLE_WAIT_S} s after the load")


def cpu_costs(settings: Settings, clusters: dict[str, Cluster], command: str, counted: str) -> Round:
    """Saturates both clusters at once, and divides each one's CPU time by its `counted` messages.

    Closed loops keep the size of batches equal. At a fixed rate, a cheaper build would spend its gain on
    smaller batches. The time counts from idle to idle, so a build cannot gain by deferring its flushes."""
    with paused_loads(settings, clusters, command) as loads:
        before = {side: cluster.cpu_s() for side, cluster in clusters.items()}
        lap = run_slice(loads.values(), settings.seconds(RUN_S))
        await_idle(clusters.values())
        used = {side: cluster.cpu_s() - before[side] for side, cluster in clusters.items()}
        counts = {side: complete(load.stop())["laps"][lap][counted] for side, load in loads.items()}
    if not all(counts.values()):
        raise RuntimeError(f"no message was {counted}")
    return {side: {"cpu_us": 1e6 * used[side] / count, "messages": count} for side, count in counts.items()}


def chat(settings: Settings) -> Round:
    with both_clusters(settings) as clusters:
        return cpu_costs(settings, clusters, CHAT, "accepted")


def to_persons(settings: Settings, baseline_fallback: bool = True) -> Round:
    with both_clusters(settings, baseline_fallback) as clusters:
        return cpu_costs(settings, clusters, TO_PERSONS, "accepted")


def identical(settings: Settings) -> Round:
    return to_persons(settings._replace(baseline=brokers.PROGRAMS))


def fallback(settings: Settings) -> Round:
    return to_persons(settings._replace(baseline=brokers.PROGRAMS), baseline_fallback=False)


def latencies(result: Result) -> list[list[int]]:
    """Returns the distribution as [microseconds, messages], so that rounds can be pooled."""
    count = result["end_to_end_us"]["count"]
    if count == 0:
        raise RuntimeError(f"{result['scenario']}: no message arrived in the measured time")
    totals = [0] + [round(quantile * count) for quantile, _ in result["curve"]]
    return [[value, total - before] for (_, value), total, before in zip(result["curve"], totals[1:], totals)]


def last_members(settings: Settings, sides: dict[str, tuple[Broker, str]]) -> Round:
    """Sends three messages a second to each cluster's team. The phases keep the two from overlapping."""
    seconds = settings.seconds(RUN_S)
    with contextlib.ExitStack() as stack:
        loads = {side: stack.enter_context(generator.started(
                     settings.generator, cluster, f"{command} --rate 3 --phase {phase_ms}", seconds))
                 for (side, (cluster, command)), phase_ms in zip(sides.items(), (1000, 167))}
        results = {side: load.result(generator.START_S + seconds) for side, load in loads.items()}
    return {side: latencies(complete(result)) for side, result in results.items()}


def team(command: str, settings: Settings) -> Round:
    with both_clusters(settings) as clusters:
        costs = cpu_costs(settings, clusters, f"{command} --window 16 --until-delivered", "delivered")
        await_idle(clusters.values())
        last = last_members(settings, {side: (cluster, command) for side, cluster in clusters.items()})
    return {side: {"cpu_us": cost["cpu_us"] / MEMBERS, "messages": cost["messages"], "last": last[side]}
            for side, cost in costs.items()}


def single_stats(settings: Settings, cluster: Cluster) -> list[list[int]]:
    """A frequent probe would keep the routine window small. A single STAT meets a full one."""
    command = f"{PROBE} --interval {SINGLE_INTERVAL_MS}"
    seconds = max(3, settings.seconds(RUN_S))
    return latencies(complete(generator.run(settings.generator, cluster, command, seconds)))


def stat_alone(settings: Settings) -> Round:
    with brokers.running(Cluster(brokers.PROGRAMS)) as cluster:
        return {OURS: {"single": single_stats(settings, cluster)}}


def stat_side(command: str, programs: pathlib.Path, settings: Settings) -> Round:
    with brokers.running(Cluster(programs)) as cluster:
        complete(settings.run(cluster, PROBE, 1))  # This enrols its people.
        with generator.started(settings.generator, cluster, command) as load:
            load.await_measuring()
            load.lap()
            single, lap = single_stats(settings, cluster), load.lap()
            beside = load.stop()
    if beside["refused"]:
        raise RuntimeError(f"the load beside the probe was refused: {beside['errors']}")
    return {"single": single, "load_per_s": beside["laps"][lap]["accepted"] / beside["laps"][lap]["seconds"]}


def stat(command: str, settings: Settings) -> Round:
    return {side: stat_side(command, programs, settings) for side, programs in settings.sides()}


def window_observe(cluster: Cluster, load: Load, seconds: int) -> Round:
    """Watches one window, and returns what tells a stall of the product from one of the machine."""
    def counters() -> list[float]:
        names = "braked_microseconds_total", "log_sync_seconds_sum", "log_sync_seconds_count"
        totals = [sum(values) for values in cluster.router_metrics(*names)]
        return [*totals, cluster.cpu_s(), machine.cpu_s(load.process.pid)]

    started, before, times_before = time.monotonic(), counters(), machine.times()
    lag = 0.0
    for second in range(1, seconds + 1):
        time.sleep(max(0, started + second - time.monotonic()))
        lag = max([lag, *cluster.router_metrics("storage_lag_percent")[0]])
    throttled_us, sync_s, syncs, servers_s, generator_s = (
        now - then for now, then in zip(counters(), before))
    times, elapsed = machine.times().since(times_before), time.monotonic() - started
    return {"lag_percent": lag, "throttled_s": throttled_us / 1e6, "sync_ms": 1e3 * sync_s / max(1, syncs),
            "server_cores": servers_s / elapsed,
            "other_cores": max(0, times.busy - servers_s - generator_s) / elapsed,
            "idle_cores": times.idle / elapsed, "disk_wait_cores": times.disk_wait / elapsed,
            "steal_cores": times.steal / elapsed}


def sustained(settings: Settings) -> Round:
    count = min(60, max(2, round(300 * settings.scale / WINDOW_S)))  # The generator keeps at most 64 laps.
    seconds = min(WINDOW_S, settings.seconds(300 / count))
    with brokers.running(Cluster(brokers.PROGRAMS)) as cluster:
        with generator.started(settings.generator, cluster, TO_PERSONS) as load:
            load.await_measuring()
            load.lap()
            observed = [(window_observe(cluster, load, seconds), load.lap()) for _ in range(count)]
            laps = complete(load.stop())["laps"]
    return {"windows": [{"per_s": laps[lap]["accepted"] / laps[lap]["seconds"],
                         "ack_p99_ms": laps[lap]["ack_us"]["p99"] / 1e3, **window}
                        for window, lap in observed]}


def latency(settings: Settings) -> Round:
    """Raises the offered rate until the cluster no longer keeps up. That last rate is not reported."""
    steps = []
    with brokers.running(Cluster(brokers.PROGRAMS)) as cluster:
        settings.run(cluster, TO_ONLINE_PERSONS, 2)  # A person's first message also fetches their keys.
        await_idle([cluster])
        for rate in OFFERED_RATES:
            result = settings.run(cluster, f"{TO_ONLINE_PERSONS} --rate {rate}", 3)
            behind = result["delivered_per_s"] < 0.95 * rate or result["end_to_end_us"]["p50"] > 100_000
            if behind or generator.failures(result):
                break
            steps.append({"rate": rate, "latencies": latencies(result)})
            await_idle([cluster])
    return {"steps": steps}


@functools.cache
def stream_rates(synced: bool, settings: Settings) -> dict[int, float]:
    """Doubles the number of streams until two attempts in a row are slower than the best."""
    rates: dict[int, float] = {}
    for streams in STREAM_COUNTS[:max(1, settings.seconds(len(STREAM_COUNTS)))]:
        with brokers.running(brokers.JetStream(streams, synced)) as broker:
            rates[streams] = settings.run(broker, PLAIN, 5)["accepted_per_s"]
        if streams >= 4 * max(rates, key=rates.__getitem__):
            break
    return rates


def peer(broker: Broker, command: str, settings: Settings) -> Round:
    with brokers.running(broker):
        result = settings.run(broker, command, RUN_S)
    rates = [point["accepted_per_s"] for point in result["series"]] or [result["accepted_per_s"]]
    windows = [statistics.mean(rates[at:at + WINDOW_S])
               for at in range(0, max(1, len(rates) - WINDOW_S // 2), WINDOW_S)]
    return {"per_s": result["accepted_per_s"], "slowest_per_s": min(windows),
            "ack_p50_ms": result["ack_us"]["p50"] / 1e3, "ack_p99_ms": result["ack_us"]["p99"] / 1e3,
            "failures": generator.failures(result)}


def jetstream(synced: bool, settings: Settings) -> Round:
    rates = stream_rates(synced, settings._replace(reverse=False))
    streams = max(rates, key=rates.__getitem__)
    return {**peer(brokers.JetStream(streams, synced), PLAIN, settings), "streams": streams, "search": rates}


def peers(settings: Settings) -> Round:
    runs: list[tuple[str, Callable[[], Round]]] = [
        ("synced", lambda: jetstream(True, settings)),
        ("persons", lambda: peer(Cluster(brokers.PROGRAMS), TO_PERSONS, settings)),
        ("unsynced", lambda: jetstream(False, settings))]
    return {name: run() for name, run in (runs[::-1] if settings.reverse else runs)}


def peers_team(settings: Settings) -> Round:
    with brokers.running(Cluster(brokers.PROGRAMS)) as cluster, brokers.running(brokers.CoreNats()) as nats:
        last = last_members(settings, {OURS: (cluster, TEAM_FROM_PERSON), BASELINE: (nats, TEAM)})
    return {side: {"last": distribution} for side, distribution in last.items()}
