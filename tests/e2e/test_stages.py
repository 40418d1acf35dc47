"""The attribution behind tests/perf/stages.py, on samples and counts written by hand."""
import pathlib
import subprocess
import sys

from conftest import BUILD

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "perf"))

import attribute  # noqa: E402

SAMPLES = """7
\t  10 memcpy (/lib/libc.so.6)
\t  20 wp_apply_submit.isra.0 (/bin/wardpost-router)
\t  30 wp_machine_apply (/bin/wardpost-router)
\t  40 wp_group_persisted (/bin/wardpost-router)

7
\t  10 memcpy (/lib/libc.so.6)
\t  20 [unknown] (/lib/libzmq.so.5)

8
\t  10 wp_machine_apply (/bin/somebody-else)
""".splitlines()
COUNTS = """ob=(1) /bin/wardpost-router
fn=(1) wp_machine_apply
10 100
cob=(2) /lib/libc.so.6
cfn=(2) memcpy
calls=3 50
+1 30
fn=(3) wp_shard_pump
12 7
cob=(2)
cfn=(2)
calls=1 50
13 10
ob=(2)
fn=(2)
50 40
""".splitlines()


def test_what_a_stage_calls_counts_for_it():
    found = attribute.samples_attribute(SAMPLES, {7: "router"})
    assert found == {"router: apply (machine)": 1, "fabric: ZeroMQ's threads, CURVE, TCP": 1}


def test_who_called_a_function_shares_its_cost():
    calls = attribute.Calls(COUNTS)
    assert calls.counts["memcpy"] == 4
    found = {stage: round(cost) for stage, cost in attribute.calls_attribute(calls, "router").items()}
    assert found == {"router: apply (machine)": 130, "router: deliver": 17}


def test_the_functions_of_the_table_exist():
    """In the libraries: in the programs of a release some have become part of their callers."""
    symbols = subprocess.run(["nm", "--defined-only", *BUILD.glob("*/libwp_*.a")], capture_output=True, text=True, check=True).stdout.split()
    names = {name.rpartition(":")[2] for name in attribute.STAGE_OF}
    assert not {name for name in names if name.startswith("wp_")} - set(symbols)
