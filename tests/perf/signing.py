"""Measures what signing costs a reader and a sender.

The targets: taking in 10,000 queued messages needs at most twice the time of 0.3.0, and a team message needs
one signature. The two releases alternate. tools/build-released does not optimize, so this builds intake.c in
a copy of 0.3.0, with that release's own preset `release`.
"""
import argparse
import os
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / os.environ.get("WP_BUILD", "build/release")
BASELINE = ROOT / "build/signing-0.3.0"
COMMIT = "e064a31c77bbc58e3cbc763059d60a3202ce15a4"
RATIO_MAX = 2


def output(*command: str | Path, cwd: Path = ROOT) -> str:
    result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        sys.exit(f"{result.stdout}{result.stderr}{command[0]} failed")
    return result.stdout


def build_baseline() -> Path:
    shutil.rmtree(BASELINE, ignore_errors=True)
    BASELINE.mkdir(parents=True)
    output("git", "archive", "--output", BASELINE / "source.tar", COMMIT)
    output("tar", "-xf", "source.tar", cwd=BASELINE)
    shutil.copy(ROOT / "tests/perf/intake.c", BASELINE / "tests/perf")
    with (BASELINE / "tests/client.cmake").open("a") as targets:
        targets.write("wp_test_program(intake SOURCES perf/intake.c LINK wp_fixtures_client)\n")
    python = f"-DPython3_EXECUTABLE={sys.executable}"
    output("cmake", "--preset", "release", "-DWP_WERROR=OFF", python, cwd=BASELINE)
    output("cmake", "--build", "build/release", "--target", "intake", cwd=BASELINE)
    return BASELINE / "build/release/tests/intake"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--members", type=int, default=1000, help="of the team: 257 to 5000")
    options = parser.parse_args()

    programs = {"0.3.0": build_baseline(), "now": BUILD / "tests/intake"}
    seconds: dict[str, list[float]] = {name: [] for name in programs}
    for number in range(options.rounds):
        for name in sorted(programs, reverse=number % 2 == 1):
            seconds[name].append(float(output(programs[name])))
    for name, times in seconds.items():
        print(f"{name}: {statistics.median(times):.2f} s of CPU ({min(times):.2f} to {max(times):.2f})")
    ratio = statistics.median(seconds["now"]) / statistics.median(seconds["0.3.0"])
    print(f"ratio: {ratio:.2f} (target: at most {RATIO_MAX})", flush=True)

    counted = subprocess.run([BUILD / "tests/test_agent_signatures", str(options.members)], check=False)
    return int(ratio > RATIO_MAX or counted.returncode != 0)


if __name__ == "__main__":
    sys.exit(main())
