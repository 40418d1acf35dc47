"""The order of the layers inside router/state, client/core and ctl, for tools/layers.py.

Some headers declare functions of many layers, so includes do not show every upward call. Calls are therefore
read from the symbols of a build's objects.
"""
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

import cycles

EXEMPT_LIST = "tools/lint-exempt.txt"

# The layered folders, each with its layers, lowest first. A layer is a subfolder or a header, and may use
# only those before it. The files that remain in the folder itself are its highest layer.
LAYERS = {
    "router/state": [
        "tables", "machine.h", "command.h", "records.h", "machine_inner.h", "store", "audit", "directory",
        "traces", "mailbox", "reads", "paging", "membership", "intake", "ring", "push", "commands",
        "records"],
    "client/core": [
        "state", "people", "keys", "status", "history", "outbox", "directory", "pages", "recall", "sending",
        "receiving", "requests"],
    "ctl": [
        "api", "command.h", "io", "csv", "access", "pki", "cluster", "backup", "setup", "support",
        "playground", "recovery", "schedule", "ring", "import", "directory", "verbs", "cli", "console"],
}

# What the files of tools/lint-exempt.txt use of higher layers: headers, and functions or data. The check
# fails when an entry is no longer needed. None may be added.
INCLUDE_EXCEPTIONS = {
    "ctl/pki/keygen.h": {"ctl/playground/settings.h"},
    "ctl/verbs/audit_show.c": {"ctl/cli/verbs.h"},
    "router/state/machine_inner.h": {  # struct wp_machine holds the structs of these by value.
        "router/state/audit/journal.h", "router/state/paging/paging.h", "router/state/records/epoch.h",
        "router/state/store/pack.h", "router/state/store/shared_index.h"},
    "router/state/mailbox/receipt.c": {"router/state/intake/intake.h"},
}
CALL_EXCEPTIONS = {
    "ctl/cli/verbs.c": {"ctl_console_verbs"},
    "ctl/verbs/audit_show.c": {"ctl_verb_tables"},
    "router/state/mailbox/receipt.c": {"wp_ledger_take"},
}


def layers_of(folder: str) -> list[str]:
    return [f"{folder}/{name}" for name in LAYERS[folder]] + [folder]


def layer_rows(folder: str, others: set[str]) -> dict[str, set[str]]:
    """The rows of a layered folder: each layer may include the lower ones and `others`."""
    layers = layers_of(folder)
    return {layer: others | set(layers[:i]) for i, layer in enumerate(layers)}


class Breach(NamedTuple):
    file: str
    used: str | None  # The header or symbol, if an exception can allow it.
    message: str


def unlisted_folders(root: Path) -> Iterator[Breach]:
    """Without this, a new subfolder would silently join the highest layer."""
    for folder, layers in LAYERS.items():
        names = {path.relative_to(root / folder).parts[0] for path in (root / folder).glob("*/**/*.[ch]")}
        for name in sorted(names - set(layers)):
            path = f"{folder}/{name}"
            yield Breach(path, None, f"{path}/: give this folder a place in tools/layer_order.py")


def call_breaches(folder: str, objects: dict[str, Path]) -> Iterator[Breach]:
    """A reference to data counts as a call, because a command can be applied through its row."""
    files = {source: cycles.read_symbols(path) for source, path in objects.items()
             if cycles.within(source, [folder])}
    exporters = cycles.find_exporters(files)
    layers = layers_of(folder)
    rank = {source: next(i for i, layer in enumerate(layers) if cycles.within(source, [layer]))
            for source in files}
    for caller, symbols in sorted(files.items()):
        for name in sorted(symbols.undefined & exporters.keys()):
            for callee in exporters[name]:
                if rank[callee] > rank[caller]:
                    yield Breach(caller, name, f"{caller}: uses {name} of {callee}, which is a higher layer")


def findings_of(breaches: Iterable[Breach], exceptions: dict[str, set[str]], root: Path) -> Iterator[str]:
    """The breaches that are not excepted, and the exceptions that are not needed or not permitted."""
    needed = set()
    for breach in breaches:
        if breach.used in exceptions.get(breach.file, ()):
            needed.add((breach.file, breach.used))
        else:
            yield breach.message
    lines = (line.partition("#")[0].split() for line in (root / EXEMPT_LIST).read_text().splitlines())
    exempt = {paths[-1] for paths in lines if paths}
    for file, names in sorted(exceptions.items()):
        if file not in exempt:
            yield f"{file}: only the files of {EXEMPT_LIST} may have exceptions"
        for name in sorted(names):
            if (file, name) not in needed:
                yield f"{file}: the exception for {name} is no longer needed in tools/layer_order.py"


def call_findings(root: Path, build: Path) -> list[str]:
    """Exits if the build is not complete, because a missing object could hide a breach."""
    if not (build / "compile_commands.json").is_file():
        sys.exit(f"layers: {build} has no compile_commands.json; run tools/build")
    objects = cycles.find_objects(root, build.resolve())
    for folder in LAYERS:
        for path in sorted((root / folder).rglob("*.c")):
            source = path.relative_to(root).as_posix()
            if source not in objects or not objects[source].is_file():
                sys.exit(f"layers: {source} is not compiled in {build}; run tools/build")
    breaches = [breach for folder in LAYERS for breach in call_breaches(folder, objects)]
    return list(findings_of(breaches, CALL_EXCEPTIONS, root))


def include_findings(root: Path, breaches: Iterable[Breach]) -> list[str]:
    return list(findings_of([*unlisted_folders(root), *breaches], INCLUDE_EXCEPTIONS, root))
