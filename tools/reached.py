#!/usr/bin/python3
"""What a run of tools/test reached: the sums of what its suites tell, with rates. For the efforts ci, full and soak the status is 1 when that
is less than they are there for, so that nobody takes a run that did little for a proof.

Usage: tools/reached.py EFFORT SECONDS COUNTS LOG...
SECONDS is how long the tests with real processes took, COUNTS the file of their counts (tests/e2e/conftest.py: counted).
"""
import collections
import pathlib
import re
import sys

# What programs say at their end. Seeded bugs have breaches, and do not count.
TOLD = {
    "simulated clusters": r"^(?P<number>\d+) seeds, 0 breaches;.* (?P<seconds>[\d.]+) s, [\d.]+ seeds/s$",
    "states of a page": r"^explored (?P<number>\d+) states of a page ",
    "crash images": r"^reached: (?P<number>\d+) crash images .* lives, (?P<rate>\d+) a second, 0 breaches$",
    "inputs of fuzz corpora": r"^replayed (?P<number>\d+) inputs$",
    "new inputs of fuzzing": r"^Done (?P<number>\d+) runs in (?P<seconds>\d+) second",
}
# The least that each effort must reach. Other efforts may skip tests for lack of something on the machine.
EFFORTS = ("ci", "full", "soak")
LEAST = {"simulated clusters": (300, 500, 2000), "states of a page": (1000000, 1000000, 1000000),
         "crash images": (500, 500, 5000), "inputs of fuzz corpora": (1, 1, 1),
         "new inputs of fuzzing": (0, 2000000, 2000000),
         "processes killed under load": (10, 60, 100), "partitions": (2, 6, 10), "rounds of chaos": (0, 12, 30),
         "messages under ThreadSanitizer": (1000, 1000, 1000)}


def main():
    effort, seconds, counts, *logs = sys.argv[1:]
    numbers, times = collections.Counter(), collections.Counter()
    for log in logs:
        text = pathlib.Path(log).read_text(errors="replace")
        for what, pattern in TOLD.items():
            for found in re.finditer(pattern, text, re.MULTILINE):
                row = found.groupdict()
                numbers[what] += int(row["number"])
                times[what] += float(row.get("seconds") or 0) or int(row["number"]) / float(row.get("rate") or "inf")
    for line in pathlib.Path(counts).read_text().splitlines():
        number, _, what = line.partition(" ")
        numbers[what] += int(number)
        times[what] = float(seconds)
    missing = 0
    for what, by_effort in LEAST.items():
        least = dict(zip(EFFORTS, by_effort)).get(effort, 0)
        number, took = numbers[what], times[what]
        rate = ("" if took < 1 or number == 0 else f", {number / took:,.0f} a second" if number > 2 * took else
                f", {60 * number / took:.1f} a minute")
        few = number < least
        missing += few
        if number or few:
            print(f"    {number:,} {what}{rate}{f': fewer than {least:,}' if few else ''}")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
