"""The tables of docs/developer/reliability.md, which name a test for each guarantee, entrance and stored
format. Their second column decides which end-to-end tests `make test` runs."""
import functools
import pathlib
import re
from typing import NamedTuple

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/developer/reliability.md"


class Row(NamedTuple):
    subject: str
    short: set[str]  # Test functions and unit test programs.
    ci: set[str]


def rows():
    section = PAGE.read_text().partition("\n## What is tested\n")[2].partition("\n## ")[0]
    tables = re.findall(r"^\|-.*\n((?:\|.*\n)+)", section, re.MULTILINE)
    lines = [line.split("|")[1:4] for table in tables for line in table.splitlines()]
    return [Row(subject, *(set(re.findall(r"`(test_\w+)`", cell)) for cell in cells))
            for subject, *cells in lines]


@functools.cache
def short_tests():
    return {name for row in rows() for name in row.short}
