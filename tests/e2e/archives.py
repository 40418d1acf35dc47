"""Writes files of the archive of response times, from the description in docs/operator/report-archive.md."""
import hashlib
import secrets
import time
from collections.abc import Iterable
from pathlib import Path

DAY_MS = 86_400_000
COLUMNS = {"kind": "page", "system": "lab", "to": "#icu", "accepted_ms": 0, "prior_wait_ms": 0,
           "acknowledged_ms": 0, "end": "", "ended_ms": 0, "overdue": 0, "rerouted": 0, "rung": 0, "key": "",
           "series": "", "order": 0}


def days_ago_ms(days: int) -> int:
    return (int(time.time() * 1000) // DAY_MS - days) * DAY_MS


def record(accepted_ms: int, **fields: object) -> str:
    keys = {"key": secrets.token_hex(12), "series": secrets.token_hex(12)}
    return ",".join(map(str, {**COLUMNS, **keys, "accepted_ms": accepted_ms, **fields}.values()))


def day_write(folder: Path, day_ms: int, records: Iterable[str]) -> Path:
    by_key = sorted(records, key=lambda line: line.split(",")[-3])
    text = "\n".join([",".join(COLUMNS), *by_key, f"# covers,{day_ms},{day_ms + DAY_MS}", ""])
    folder.mkdir(exist_ok=True)
    path = folder / time.strftime("%Y-%m-%d.csv", time.gmtime(day_ms // 1000))
    path.write_text(f"{text}# checksum,{hashlib.blake2b(text.encode(), digest_size=16).hexdigest()}\n")
    return path
