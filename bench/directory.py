#!/usr/bin/env python3
"""Reports how long a device waits for a directory search, on a playground with 5,000 and then 50,000 people.

Each time covers the whole path: agent, gateway, every shard, and back.
"""
import argparse
import json
import socket
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, TextIO

GIVEN = ["Anna", "José", "Márta", "Mohammed", "Priya", "Søren", "Ольга", "Wei", "Mary", "Tom", "Zoë"]
SYLLABLES = ["ba", "ker", "mül", "son", "ko", "val", "ri", "an", "dez", "li", "sen", "to", "ma"]
TITLES = ["Nurse", "Registrar", "Consultant", "Porter", "Pharmacist"]
DEPARTMENTS = ["Cardiology", "ICU", "Emergency", "Oncology", "Maternity", "Radiology", "Surgery"]
QUERIES = ["m", "marta", "nurse cardio", "nobody"]


def row(number: int) -> str:
    family = "".join(SYLLABLES[number // len(SYLLABLES) ** place % len(SYLLABLES)] for place in range(3))
    name = f"{GIVEN[number % len(GIVEN)]} {family.title()}"
    return f"u{number},{name},{TITLES[number % len(TITLES)]},{DEPARTMENTS[number % len(DEPARTMENTS)]}\n"


def run(*words: object) -> str:
    return subprocess.run([str(word) for word in words], check=True, stdout=subprocess.PIPE, text=True).stdout


def ask(agent: TextIO, **request: object) -> dict[str, Any]:
    print(json.dumps(request), file=agent, flush=True)
    answer: dict[str, Any] = json.loads(agent.readline())
    return answer


def measure(home: Path, people: int, rounds: int) -> None:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(30)
        connection.connect(str(home / "agent.sock"))
        agent = connection.makefile("rw", encoding="utf-8")
        deadline = time.monotonic() + 30
        while not ask(agent, do="state")["online"] and time.monotonic() < deadline:
            time.sleep(0.05)
        for text in QUERIES:
            times = []
            for _ in range(rounds):
                start = time.perf_counter()
                answer = ask(agent, do="directory", text=text)
                times.append((time.perf_counter() - start) * 1000)
                if answer["partial"] or bool(answer["people"]) == (text == "nobody"):
                    raise SystemExit(f"the search for {text!r} gave a wrong or incomplete answer")
            print(f"{people:>7}  {text:<14}{statistics.median(times):>10.1f}{max(times):>12.1f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=Path("build/release/bin"), help="folder of the programs")
    parser.add_argument("--port", type=int, default=21000, help="the playground's first port")
    parser.add_argument("--people", type=int, nargs="+", default=[5000, 50000])
    parser.add_argument("--rounds", type=int, default=50)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        staff, home = Path(folder, "staff.csv"), Path(folder, "home")
        ctl = [options.bin / "wardpostctl", "--dir", Path(folder, "playground")]
        device = [options.bin / "wardpost", "--home", home]
        try:
            run(*ctl, "playground", "up", "--port-base", options.port)
            run(*device, "enrol", json.loads(run(*ctl, "enrol", "asker", "--json"))["link"])
            print(" people  query          median ms  slowest ms")
            for people in sorted(options.people):
                staff.write_text("user,name,title,department\n" + "".join(map(row, range(people))), "utf-8")
                run(*ctl, "user", "import", staff)
                measure(home, people, options.rounds)
        finally:
            for words in ([*device, "stop"], [*ctl, "playground", "down"]):
                subprocess.run([str(word) for word in words], check=False, capture_output=True)


if __name__ == "__main__":
    main()
