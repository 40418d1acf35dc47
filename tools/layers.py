#!/usr/bin/env python3
"""Checks that includes follow the layers: a folder includes only what its row allows, rooted at the repository.

Usage: tools/layers.py [ROOT [BUILD]]; prints each breach as FILE:LINE and exits 1 when there is one.
With BUILD, an up-to-date release build, it also checks the calls between the layers of layer_order.py.
"""
import pathlib
import re
import sys

from layer_order import Breach, call_findings, include_findings, layer_rows, layers_of

# Each room, and the rooms that it may include besides itself, base and proto. A subfolder without a row is part of
# the room above it.
NODE = {"node", "node/fabric", "node/config", "node/http", "node/tls"}
CLUSTER = {"storage", "cluster/raft", "cluster/meta"}
STATE = {"storage", "router/page", *layers_of("router/state")}
REACTOR = NODE | CLUSTER | STATE | {"proto/crypto", "router/delivery", "router/reactor"}
CODECS = {"proto/mqtt", "proto/crypto"}
RELAY = NODE | CODECS | {"gateway/mqtt", "gateway/upstream", "gateway/relay"}
ADAPTER = {"node/config", "bridge/core"}
CORE = CODECS | {"client/mqtt", *layers_of("client/core")}
ALLOWED = {
    "base": set(),
    "proto": set(),
    "proto/mqtt": set(),
    "proto/crypto": set(),
    "proto/x509": set(),
    "storage": set(),
    "storage/rocks": {"storage"},
    "node": set(),
    "node/fabric": {"node"},
    "node/config": {"node", "node/fabric"},
    "node/http": {"node"},
    "node/tls": {"proto/x509"},
    "cluster/raft": {"storage"},
    "cluster/meta": {"storage", "cluster/raft"},
    **layer_rows("router/state", {"storage", "router/page"}),
    "router/state/tables": set(),
    "router/page": {"router/state/tables"},
    "router/delivery": STATE,
    "router/reactor": REACTOR,
    "router/journal": REACTOR,
    "router/report": STATE,
    "router/admin": {"router/journal", "router/report"} | REACTOR,
    "router": REACTOR | {"router/journal", "router/admin"},
    "gateway/mqtt": NODE | CODECS,
    "gateway/upstream": NODE | CODECS,
    "gateway/relay": RELAY,
    "gateway/edge": RELAY | {"proto/x509"},
    "gateway/web": NODE,
    "gateway/push": RELAY,
    "gateway": RELAY | {"gateway/edge", "gateway/push", "gateway/web"},
    "client/mqtt": CODECS | {"proto/x509"},
    **layer_rows("client/core", CODECS | {"client/mqtt"}),
    "client/device": CORE,
    "client/agent": CORE | {"client/device"},
    "client/wasm": {"client/device"},
    "client/lib": {"client/agent"},
    "client/cli": CORE | {"client/agent"},
    "bridge/core": {"node/config"},
    "bridge/markup": set(),
    "bridge/hl7": ADAPTER | {"bridge/markup"},
    "bridge/http": ADAPTER,
    "bridge/wctp": ADAPTER,
    "bridge/smtp": ADAPTER | {"bridge/markup"},
    "bridge/cluster": ADAPTER | {"client/mqtt", "proto/mqtt", "proto/x509"},
    "bridge/net": ADAPTER | NODE | {"client/mqtt"},
    "bridge/call": set(),
    "bridge/dispatch": set(),
    "bridge/ring": ADAPTER | {"bridge/call", "bridge/cluster", "bridge/dispatch", "bridge/net", "bridge/wctp"},
    "bridge": ADAPTER | NODE | {"proto/x509", "bridge/cluster", "bridge/net", "bridge/hl7", "bridge/http",
                                "bridge/wctp", "bridge/smtp", "bridge/ring"},
    **layer_rows("ctl", {"proto/crypto", "proto/x509", "node/config", "node/fabric", "node/http"}),
    "ctl/api": set(),
    "bench/check": set(),
    "bench": CORE | {"ctl/api", "ctl/io", "ctl/pki", "bench/check"},
    "tools": NODE,
}
# Libraries that only the named folders may include; the rest reaches them through a facade.
LIBRARY_OWNERS = {
    "rocksdb/": {"storage/rocks"},
    "raft.h": {"cluster/raft"},
    "zmq.h": {"node", "ctl"},
    "czmq.h": {"node", "ctl"},
    "microhttpd.h": {"node/http", "gateway/web", "ctl/console", "bridge/net"},
    "gnutls/": {"node/tls"},
    "cyaml/": {"node/config"},
    "yaml.h": {"node/config"},
    "openssl/": {"proto/x509", "node/tls", "gateway/edge", "gateway/push", "client/mqtt", "ctl"},
    "expat.h": {"bridge/wctp"},
    "gmime/": {"bridge/smtp"},
    "glib.h": {"bridge/smtp", "bridge/markup"},
    "re.h": {"bridge/call"},
    "wslay/": {"gateway/edge"},
    "curl/": {"ctl/api", "ctl/schedule", "bridge/net", "gateway/edge", "gateway/push"},
    "sqlite3.h": {"client/core/state", "client/wasm"},
    "ncurses.h": {"client/cli"},
    "qrencode.h": {"ctl/io", "ctl/console"},
    "csv.h": {"ctl/csv"},
    "ldap.h": {"ctl/directory"},
    "libical/": {"ctl/schedule"},
    "unicode/": {"ctl/schedule"},
}
# Folders of which files outside them may include only the named header.
SINGLE_HEADERS = {
    "router/state/intake/": "router/state/intake/intake.h",
    "router/state/paging/": "router/state/paging/paging.h",
    "router/state/traces/": "router/state/traces/traces.h",
}
# For such a folder, the one other folder that may include all of its headers.
FRIENDS = {"router/state/traces/": "router/state/paging/"}
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^">]+)[">]')


def room_of(path):
    """The nearest folder above `path` that has a row; None when there is none."""
    if path in ALLOWED:  # A header that is a layer by itself.
        return path
    return next((folder.as_posix() for folder in pathlib.PurePosixPath(path).parents if folder.as_posix() in ALLOWED), None)


def breaches(root):
    for top in sorted({room.split("/")[0] for room in ALLOWED}):
        for path in sorted((root / top).rglob("*.[ch]")):
            if "node_modules" in path.relative_to(root).parts:
                continue
            relative = path.relative_to(root).as_posix()
            room = room_of(relative)
            if room is None:
                yield Breach(relative, None, f"{relative}:1: its folder has no row in tools/layers.py")
                continue
            allowed = ALLOWED[room] | {room, "base"} | (set() if room == "base" else {"proto"})
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                match = INCLUDE.match(line)
                if not match:
                    continue
                name = match.group(2)
                place = f"{relative}:{number}"
                if ".." in name.split("/"):
                    yield Breach(relative, None, f"{place}: include \"{name}\" from the repository root, not through ..")
                if (match.group(1) == '"' or room_of(name)) and room_of(name) not in allowed:
                    yield Breach(relative, name, f"{place}: {room} may not include \"{name}\" (allowed: {', '.join(sorted(allowed))})")
                for folder, header in SINGLE_HEADERS.items():
                    if name.startswith(folder) and name != header and not relative.startswith((folder, FRIENDS.get(folder, folder))):
                        yield Breach(relative, None, f"{place}: \"{name}\" is private to {folder}; include \"{header}\"")
                for library, owners in LIBRARY_OWNERS.items():
                    if name.startswith(library) and not any(relative.startswith(o + "/") for o in owners):
                        yield Breach(relative, None, f"{place}: only {', '.join(sorted(owners))} may include <{name}>")


def main():
    root = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".").resolve()
    found = include_findings(root, breaches(root))
    if len(sys.argv) > 2:
        found += call_findings(root, pathlib.Path(sys.argv[2]))
    for breach in found:
        print(breach)
    print(f"layers: {len(found)} breaches")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
