"""Measures which share of the servers' CPU time goes into the digests that replicas compare.

perf samples the call stacks of three routers and a gateway at saturation. The share is that of the samples
inside the digests' functions, and its target is at most 2%. Both terms come from one run, so other work on
the machine hardly matters. Without permission to sample the kernel, the share comes out too high.
"""
import argparse
import re
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))
from conftest import BIN, BUILD, Playground, run  # noqa: E402
from site_settings import ROUTERS, site_up  # noqa: E402

LOADS = {"message to a person": "accept --persons recipients",
         "team delivery": "fanout --persons recipients --window 16 --until-delivered"}
DIGEST = re.compile(r"\b(wp_state_batch_digest|wp_divergence_)")
SHARE_MAX = 0.02


def measure(playground: Playground, load: str, seconds: int) -> tuple[int, int]:
    """Returns the number of samples in the digests, and of all samples."""
    site_up(playground)
    bench = [BIN / "wardpost-bench", *load.split(), "--playground", playground.dir]
    run(*bench, "--seconds", 1, timeout_s=600, check=0)  # This enrols the recipients.
    servers = ",".join(str(playground.pid(name)) for name in (*ROUTERS, "gateway-1"))
    samples = playground.dir / "perf.data"
    run("perf", "record", "--event", "cpu-clock", "--freq", 2000, "-g", "--pid", servers, "--output", samples,
        "--", *bench, "--seconds", seconds, timeout_s=600 + seconds, check=0)
    assert sum(playground.metric(name, "wardpost_router_digests_compared_total") for name in ROUTERS) > 0
    assert sum(playground.metric(name, "wardpost_router_digests_differed_total") for name in ROUTERS) == 0
    script = run("perf", "script", "--input", samples, "--fields", "ip,sym", "--no-inline",
                 timeout_s=600, check=0)
    stacks = script.stdout.strip().split("\n\n")
    return sum(1 for stack in stacks if DIGEST.search(stack)), len(stacks)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=20, help="of each load")
    options = parser.parse_args()
    shares = []
    for name, load in LOADS.items():
        with tempfile.TemporaryDirectory(dir=BUILD) as folder:
            playground = Playground(Path(folder) / "p")
            try:
                in_digests, total = measure(playground, load, options.seconds)
            finally:
                playground.destroy(keep=False)
        assert in_digests > 0, "no sample names a digest's function; was it inlined?"
        shares.append(in_digests / total)
        print(f"{name}: {in_digests:,} of {total:,} samples, {shares[-1]:.2%}")
    return 0 if max(shares) <= SHARE_MAX else 1


if __name__ == "__main__":
    sys.exit(main())
