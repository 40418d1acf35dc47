#!/usr/bin/python3
"""Prints docs/reference/wardpostctl.md or wardpost.md from the program's --help. A test compares them.

Usage: tools/doc_commands.py PROGRAM
"""
import re
import sys
from collections import Counter
from pathlib import Path

from manuals import help_of, sections_of, verbs_of

# As manuals.py parses them: ("entry", LEFT, TEXT), ("example", LINE) or ("text", LINE).
Item = tuple[str, ...]
Sections = list[tuple[str, list[Item]]]


def escaped(text: str) -> str:
    """Also sets each option that a sentence names as code."""
    return re.sub(r"(?<!\S)--[a-z][a-z-]*", r"`\g<0>`", re.sub(r"[\\*<|\[`~]", r"\\\g<0>", text))


def table(kind: str, entries: list[Item]) -> str:
    rows = ("| `{}` | {} |".format(left.replace("|", r"\|"), escaped(text)) for _, left, text in entries)
    return "\n".join([f"| {kind} | Meaning |", "|---|---|", *rows])


def options_of(sections: Sections) -> list[Item]:
    return [item for heading, items in sections if heading.startswith("Options") for item in items]


def command_blocks(verb: str, sections: Sections, universal: list[Item], shared: list[Item]) -> list[str]:
    usage, *description = (item[1] for item in sections[0][1])
    options = options_of(sections)
    blocks = [f"### {verb}", f"`{usage.removeprefix('Usage: ')}`", escaped("\n".join(description)),
              "\n".join(f"    {'  '.join(item[1:])}" for item in dict(sections)["Example"])]
    for heading, items in sections:
        if own := [item for item in items if item in options and item not in universal + shared]:
            blocks.append(table(heading.replace("Options", "Option"), own))
    if names := ", ".join(f"`{item[1].split()[0]}`" for item in options if item in shared):
        blocks.append(f"[Shared options](#shared-options): {names}.")
    return blocks


def page_of(program: Path) -> str:
    overview: Sections = sections_of(help_of(program))
    verbs: dict[str, Sections] = verbs_of(program)
    uses = Counter(item for sections in verbs.values() for item in options_of(sections))
    universal = [item for item, count in uses.items() if count == len(verbs)]
    shared = [item for item, count in uses.items() if len(verbs) / 2 < count < len(verbs)]
    notes = [item[1] for _, items in overview for item in items if item[0] == "text"][1:]
    blocks = [f"# {program.name} commands",
              f"Generated from `{program.name} --help` by `tools/doc_commands.py`.",
              escaped("\n".join(notes)), "## Options for all commands", table("Option", universal)]
    if shared:
        blocks += ["## Shared options", "Most commands take these.", table("Option", shared)]
    blocks += ["## Exit status", table("Status", dict(overview)["Exit status"])]
    for heading, items in overview:
        entries = (re.match(r"[a-z][a-z-]*( [a-z][a-z-]*)*", item[1]) for item in items if item[0] == "entry")
        if listed := [entry[0] for entry in entries if entry]:
            blocks.append(f"## {heading}")
            for verb in listed:
                blocks += command_blocks(verb, verbs[verb], universal, shared)
    return "\n\n".join(blocks)


if __name__ == "__main__":
    print(page_of(Path(sys.argv[1])))
