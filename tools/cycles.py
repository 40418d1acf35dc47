#!/usr/bin/env python3
"""Reports call cycles between source files, and names that two files export, from the objects of a build.

File A calls file B when A's object refers to a function that B's object defines. References to data do not
count, so a new row in a table of commands or services enlarges no cycle. A cycle is a strongly connected
component of that graph. Exits 1 when the result is worse or better than the record in this script.
"""
import argparse
import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

ROOT = Path(__file__).resolve().parent.parent

# The number of files in each cycle, largest first, by the deepest folder that holds the whole cycle.
# A number may only fall, and no folder may be added.
CYCLES: dict[str, list[int]] = {
    "bench": [3],
    "client/device": [5],
    "cluster/meta": [2],
    "cluster/raft": [3],
    "ctl/cluster": [3],
    "ctl/pki": [2],
    "ctl/verbs": [3, 2],
    "gateway/edge": [3],
    "gateway/mqtt": [5],
    "gateway/relay": [9],
    "gateway/upstream": [3],
    "node/fabric": [4],
    "router/delivery": [2],
    "router/reactor": [3],  # router/README.md gives the reason.
    "storage": [2],
    "storage/rocks": [3],
}
# Each of these names is exported by two files, which therefore cannot share a program. No name may be added.
DUPLICATES: set[str] = {
    "wp_connection_tick",
    "wp_lane_name",
    "wp_plain_check",
    "wp_store_close",
    "wp_store_error_text",
    "wp_stream_close",
}

# For each caller and each file that it calls, the functions called.
Graph = dict[str, dict[str, list[str]]]


@dataclass
class Symbols:
    functions: set[str] = field(default_factory=set)
    data: set[str] = field(default_factory=set)
    undefined: set[str] = field(default_factory=set)


def within(path: str, folders: list[str]) -> bool:
    return any(PurePosixPath(path).is_relative_to(folder) for folder in folders)


def find_objects(root: Path, build: Path) -> dict[str, Path]:
    """Returns one object for each source of the product. The database omits deleted sources."""
    objects: dict[str, Path] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source = os.path.relpath(Path(entry["directory"], entry["file"]).resolve(), root)
        output = Path(entry["directory"], re.findall(r" -o (\S+)", entry["command"])[0]).resolve()
        if not within(source, ["tests"]) and not output.is_relative_to(build / "tests"):
            objects.setdefault(source, output)
    return objects


def read_symbols(path: Path) -> Symbols:
    """Uses readelf, because nm reads an LTO object through whichever compiler plugin is installed."""
    table = subprocess.check_output(["readelf", "--syms", "--wide", path], text=True)
    symbols = Symbols()
    for words in map(str.split, table.splitlines()):
        if words[4:5] == ["GLOBAL"]:
            kind, section, name = words[3], words[-2], words[-1]
            defined = symbols.functions if kind == "FUNC" else symbols.data
            (symbols.undefined if section == "UND" else defined).add(name)
    return symbols


def find_exporters(files: dict[str, Symbols]) -> dict[str, list[str]]:
    exporters = defaultdict(list)
    for source, symbols in sorted(files.items()):
        for name in (symbols.functions | symbols.data) - {"main"}:
            exporters[name].append(source)
    return dict(exporters)


def call_graph(files: dict[str, Symbols]) -> Graph:
    """A name that is exported twice stands for the definition that is nearest to the caller in the tree."""
    exporters = find_exporters(files)
    graph: Graph = {caller: {} for caller in files}
    for caller, symbols in files.items():
        for name in sorted(symbols.undefined & exporters.keys()):
            callee = max(exporters[name], key=lambda source: len(os.path.commonpath([caller, source])))
            if name in files[callee].functions:
                graph[caller].setdefault(callee, []).append(name)
    return graph


def reachable(graph: Graph, start: str) -> set[str]:
    seen, pending = {start}, [start]
    while pending:
        callees = graph[pending.pop()].keys() - seen
        seen |= callees
        pending += callees
    return seen


def find_cycles(graph: Graph) -> list[list[str]]:
    """Returns the files of each cycle, largest cycle first."""
    reach = {source: reachable(graph, source) for source in graph}
    components = {frozenset(other for other in reach[source] if source in reach[other]) for source in graph}
    cycles = [sorted(component) for component in components if len(component) > 1]
    return sorted(cycles, key=lambda cycle: (-len(cycle), cycle))


def cycle_findings(cycles: list[list[str]], record: dict[str, list[int]]) -> Iterator[str]:
    found = defaultdict(list)
    for cycle in cycles:
        found[os.path.commonpath(cycle)].append(len(cycle))
    for folder in sorted(found.keys() | record.keys()):
        sizes, limits = found[folder], record.get(folder, [])
        change = f"(files in each cycle: {sizes}, recorded: {limits})"
        if len(sizes) > len(limits) and sum(sizes) >= sum(limits):
            yield f"{folder}/: a new cycle appeared {change}; --edges shows its calls"
        elif sum(sizes) > sum(limits) or any(size > limit for size, limit in zip(sizes, limits)):
            yield f"{folder}/: a cycle grew {change}; --edges shows its calls"
        elif sizes != limits:
            yield f"{folder}/: a cycle shrank {change}; lower CYCLES in tools/cycles.py"


def duplicate_findings(exporters: dict[str, list[str]], record: set[str], whole: bool) -> Iterator[str]:
    """Only a check of the whole tree can tell that a recorded name has become unique."""
    for name, sources in sorted(exporters.items()):
        if len(sources) > (2 if name in record else 1):
            yield f"{name} is exported by {' and '.join(sources)}; rename one"
    for name in sorted(record):
        if whole and len(exporters.get(name, [])) < 2:
            yield f"{name} is no longer exported twice; remove it from DUPLICATES in tools/cycles.py"


def print_cycle(cycle: list[str], graph: Graph, edges: bool) -> None:
    folder = os.path.commonpath(cycle)
    names = {source: os.path.relpath(source, folder or ".") for source in cycle}
    print(f"{len(cycle)} files in {folder}/: {' '.join(names.values())}")
    for caller in cycle if edges else []:
        for callee in sorted(graph[caller].keys() & cycle):
            print(f"    {names[caller]} -> {names[callee]}: {' '.join(graph[caller][callee])}")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--edges", action="store_true", help="list the calls inside each cycle")
    parser.add_argument("build", type=Path, metavar="BUILD", help="an up-to-date release build")
    parser.add_argument("folders", nargs="*", metavar="FOLDER",
                        help="check only these folders, such as client/core; the rest need not be built")
    options = parser.parse_args(arguments)
    folders = options.folders or ["."]
    if not (options.build / "compile_commands.json").is_file():
        parser.error(f"{options.build} has no compile_commands.json; run tools/build")
    objects = {source: path for source, path in find_objects(ROOT, options.build.resolve()).items()
               if within(source, folders)}
    if not objects:
        parser.error(f"{options.build} compiles no source in {' or '.join(folders)}")
    for source, path in objects.items():
        if not path.is_file():
            parser.error(f"{source} is not compiled in {options.build}; run tools/build")

    files = {source: read_symbols(path) for source, path in objects.items()}
    graph = call_graph(files)
    cycles = find_cycles(graph)
    for cycle in cycles:
        print_cycle(cycle, graph, options.edges)
    record = {folder: sizes for folder, sizes in CYCLES.items() if within(folder, folders)}
    findings = [*cycle_findings(cycles, record),
                *duplicate_findings(find_exporters(files), DUPLICATES, whole=not options.folders)]
    for finding in findings:
        print(finding)
    verdict = "FAILED" if findings else "passed"
    print(f"cycles: {verdict} ({sum(map(len, cycles))} of {len(files)} files are in cycles)")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
