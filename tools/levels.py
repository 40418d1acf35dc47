#!/usr/bin/env python3
"""Rejects a condition on a feature level that every serving cluster has, except where old logs are replayed.

A release serves at its own level and at the one before, the floor. So elsewhere such a condition always has
the same result, and one of its branches is dead. tools/lint calls this for all files. Exits 1 on a finding.
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LEVELS_HEADER = "proto/frame.h"
REPLAY = ("router/state/", "router/page/", "router/recovery/", "router/journal/", "cluster/meta/apply.c")
SUFFIXES = {".c", ".h", ".py", ".ts", ".tsx"}

COMMENT = re.compile(r"/\*.*?\*/|(?<!\S)//[^\n]*", re.DOTALL)
DEFINITION = re.compile(r"^#define (\w*LEVEL\w*) (\d+)[uU]?\b", re.MULTILINE)
# A name that ends in "level" or "level_max", alone or as a key, and any call that it is part of.
LEVEL = r"""level(?:_max)?\b(?:["']\]|["']\)|\([^()\n]*(?:\([^()\n]*\)[^()\n]*)*\))?"""
OPERATOR = r"\s*(?:[<>]=?|[=!]==?)\s*"
CONDITIONS = [re.compile(rf"{LEVEL}{OPERATOR}(\w+)"), re.compile(rf"\b(\w+){OPERATOR}[\w.>-]*{LEVEL}"),
              re.compile(r"\b(?:is|has)_level_(\d+)\b")]


def violations(name: str, text: str, floor: int, constants: dict[str, str]) -> Iterator[str]:
    code = COMMENT.sub(lambda comment: "\n" * comment[0].count("\n"), text)
    for match in (match for condition in CONDITIONS for match in condition.finditer(code)):
        value = constants.get(match[1], match[1].rstrip("uU"))
        if value.isdecimal() and 0 < int(value) <= floor:  # A level of 0 is an unknown one.
            line = code.count("\n", 0, match.start()) + 1
            yield (f"{name}:{line}: a condition on feature level {value}, but no cluster serves below "
                   f"{floor}; delete it, with its dead branch")


def check(names: list[str]) -> list[str]:
    """Takes paths from the root, and returns a line for each finding."""
    levels = dict(DEFINITION.findall((ROOT / LEVELS_HEADER).read_text()))
    floor = int(levels["WP_FEATURE_LEVEL_MAX"]) - 1
    sources = {name: (ROOT / name).read_text(errors="replace") for name in names
               if Path(name).suffix in SUFFIXES and "tests" not in Path(name).parts and name != LEVELS_HEADER}
    constants = {name: value for text in sources.values() for name, value in DEFINITION.findall(text)}
    return [line for name, text in sources.items() if not name.startswith(REPLAY)
            for line in violations(name, text, floor, constants)]


def main(names: list[str]) -> int:
    findings = check(names)
    for line in findings:
        print(line)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
