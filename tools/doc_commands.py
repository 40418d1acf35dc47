#!/usr/bin/python3
"""Writes the pages of wardpostctl or wardpost in docs/reference, from the program's --help.

Usage: tools/doc_commands.py [--check] PROGRAM

wardpostctl has a page for each noun, which is a command's first word, and an index. wardpost has one page.
With --check, nothing is written, and the exit status is 1 if a page is out of date. A test runs that.
"""
import difflib
import re
import sys
from collections import Counter
from pathlib import Path

from manuals import help_of, sections_of, verbs_of

REFERENCE = Path(__file__).resolve().parent.parent / "docs/reference"
SPLIT_BY_NOUN = ("wardpostctl",)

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


def groups_of(overview: Sections) -> dict[str, list[str]]:
    """Returns the commands under each heading of the program's help."""
    groups = {}
    for heading, items in overview:
        entries = (re.match(r"[a-z][a-z-]*( [a-z][a-z-]*)*", item[1]) for item in items if item[0] == "entry")
        if listed := [entry[0] for entry in entries if entry]:
            groups[heading] = listed
    return groups


def command_blocks(sections: Sections, universal: list[Item], shared: list[Item], index: str) -> list[str]:
    """`index` is the link to the page with the shared options, or empty if that is this page."""
    usage, *description = (item[1] for item in sections[0][1])
    options = options_of(sections)
    blocks = [f"`{usage.removeprefix('Usage: ')}`", escaped("\n".join(description)),
              "\n".join(f"    {'  '.join(item[1:])}" for item in dict(sections)["Example"])]
    for heading, items in sections:
        if own := [item for item in items if item in options and item not in universal + shared]:
            blocks.append(table(heading.replace("Options", "Option"), own))
    if names := ", ".join(f"`{item[1].split()[0]}`" for item in options if item in shared):
        blocks.append(f"[Shared options]({index}#shared-options): {names}.")
    return blocks


def pages_of(program: Path) -> dict[Path, str]:
    name, index = program.name, f"{program.name}.md"
    overview: Sections = sections_of(help_of(program))
    verbs: dict[str, Sections] = verbs_of(program)
    uses = Counter(item for sections in verbs.values() for item in options_of(sections))
    universal = [item for item, count in uses.items() if count == len(verbs)]
    shared = [item for item, count in uses.items() if len(verbs) / 2 < count < len(verbs)]
    notes = [item[1] for _, items in overview for item in items if item[0] == "text"][1:]
    origin = f"Generated from `{name} --help` by `tools/doc_commands.py`."
    blocks = [f"# {name} commands", origin, escaped("\n".join(notes)),
              "## Options for all commands", table("Option", universal)]
    if shared:
        blocks += ["## Shared options", "Most commands take these.", table("Option", shared)]
    blocks += ["## Exit status", table("Status", dict(overview)["Exit status"])]
    pages = {index: blocks}
    for heading, listed in groups_of(overview).items():
        blocks.append(f"## {heading}")
        if name not in SPLIT_BY_NOUN:
            for verb in listed:
                blocks += [f"### {verb}", *command_blocks(verbs[verb], universal, shared, "")]
            continue
        rows = ["| Command | Purpose |", "|---|---|"]
        for verb in listed:
            noun, purpose = verb.split()[0], escaped(verbs[verb][0][1][1][1].removesuffix("."))
            rows.append(f"| [`{verb}`]({name}/{noun}.md#{verb.replace(' ', '-')}) | {purpose} |")
            opening = [f"# {name} {noun}", f"{origin} The [index](../{index}) has the options for all "
                                           "commands, and the exit statuses."]
            pages.setdefault(f"{name}/{noun}.md", opening).extend(
                [f"## {verb}", *command_blocks(verbs[verb], universal, shared, f"../{index}")])
        blocks.append("\n".join(rows))
    return {REFERENCE / page: "\n\n".join(parts) + "\n" for page, parts in pages.items()}


def main() -> int:
    check = sys.argv[1:2] == ["--check"]
    if len(sys.argv) != 2 + check:
        print(__doc__, file=sys.stderr)
        return 64
    program = Path(sys.argv[-1]).resolve()
    obsolete = dict.fromkeys((REFERENCE / program.name).glob("*.md"), "")
    status = 0
    for path, text in (obsolete | pages_of(program)).items():
        present = path.read_text() if path.exists() else ""
        if present == text:
            continue
        if check:
            print(f"{path} is out of date; run tools/doc_commands.py {program}")
            sys.stdout.writelines(difflib.unified_diff(present.splitlines(True), text.splitlines(True)))
            status = 1
        elif text:
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        else:
            path.unlink()
    return status


if __name__ == "__main__":
    sys.exit(main())
