"""The current programs take over a site that a release set up from an inventory."""
import json
import shutil

import yaml

from conftest import BIN
from hosts import make_site
from pki import Pki
from sites import await_state, distribute, server

from .shapes import Shapes
from .versions import CURRENT, SERVERS, V0_2, stored_since

INVENTORY = """public_name: localhost
shards: 4
push_contact: mailto:it@ward.example
load_balancers: 10.20.0.20
monitoring: true
machines:
  - {name: router-1, role: router, address: 10.20.0.1}
  - {name: gateway-1, role: gateway, address: 10.20.0.1}
"""
BRIDGE = "  - {name: bridge-1, role: bridge, address: 10.20.0.1}\n"
BRIDGE_SETTINGS = """listen: {http: 127.0.0.1:8444}
senders: [{name: lab, protocols: json, addresses: 127.0.0.1}]
"""
SIGN_IN = """sign_in:
  name: sign-in.ward.example
  address: 10.20.0.9
  provider: https://login.ward.example/.well-known/openid-configuration
  client_id: pager
  claim: entryUUID
  scope: openid profile
"""
RELEASED = "/opt/released"


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_an_inventory_its_keys_and_its_bundles_stay_valid(release, tmp_path):
    """Each machine is a set of namespaces, with the current programs in its PATH."""
    (tmp_path / "index.html").write_text("<!doctype html>")
    tmp_path.chmod(0o755)
    mounts = [BIN, "/usr/local/bin", release.tree / "bin", f"{RELEASED}/bin",
              tmp_path, "/usr/local/share/wardpost/web", tmp_path, f"{RELEASED}/share/wardpost/web"]
    with make_site(mounts) as site:
        admin, host, old, new = site.hosts["admin"], server(site, 1), Shapes(), Shapes()
        inventory = INVENTORY + BRIDGE
        (admin.home / "settings").mkdir()
        (admin.home / "settings/bridge.yaml").write_text(BRIDGE_SETTINGS)
        host.run("umask 077; install -d -m 755 /etc/wardpost/bridge; cd /etc/wardpost/bridge; "
                 "echo 0123456789abcdef | tee lab.token lab@bridge-1.secret lab@bridge-1.stat.secret")
        (admin.home / "inventory.yaml").write_text(inventory)
        admin.run(f"{RELEASED}/bin/wardpostctl cluster init inventory.yaml")
        for bundle in admin.home.glob("wardpost-cluster/*.bundle"):
            shutil.copy(bundle, host.home)

        def install(shapes, control, name):
            done = host.run(f"{control} cluster install {name}.bundle --json")
            assert shapes.add("cluster install", json.loads(done.stdout))["installed"]

        # The router is installed by the release. The other bundles wait for the current version.
        install(old, f"{RELEASED}/bin/wardpostctl", "router-1")
        install(new, "wardpostctl", "gateway-1")
        assert old.missing_from(new) == []
        install(new, "wardpostctl", "bridge-1")
        host.run("wardpost-bridge --check-config --config /etc/wardpost/bridge.yaml")
        for role in ("router", "gateway"):
            unit = release.source(f"deploy/systemd/wardpost-{role}.service.in")
            host.start_unit(role, unit.replace("@WP_BINDIR@", "/usr/local/bin"))
        await_state(host, "gateway", "gateway-1", "up")

        # A second run keeps every key, and its bundles replace the released ones without losing an edit.
        config = host.root / "etc/wardpost/router.yaml"
        config.write_text(config.read_text() + "log_level: debug\n")
        keys = contents(admin.home / "wardpost-ca") | contents(admin.home / "wardpost-cluster/keys")
        distribute(site, inventory + "  - {name: gateway-2, role: gateway, address: 10.20.0.2}\n")
        assert len(keys) >= 10 and keys.items() <= contents(admin.home).items()
        for role in SERVERS:
            install(new, "wardpostctl", f"{role}-1")
        merged = yaml.safe_load(config.read_text())
        assert merged["log_level"] == "debug" and merged["fabric"]["allow"][-1]["node"] == "gateway-2"
        host.run(f"{RELEASED}/bin/wardpost-router --check-config --config /etc/wardpost/router.yaml")
        host.run("wardpostctl cluster admit gateway-2.bundle")
        bridge = yaml.safe_load((host.root / "etc/wardpost/bridge.yaml").read_text())
        assert bridge.items() >= yaml.safe_load(BRIDGE_SETTINGS).items()


def store_bundles(left):
    """With the hospital's own certificate, because that of a private CA would expire in a recording."""
    pki = Pki(left.folder)
    pki.issue("root", days=3650)
    pki.issue("leaf", "root", days=3650)
    tls = f"tls: {{certificate: {pki.chain('leaf', 'root').name}, key: leaf.key}}\n"
    sign_in = SIGN_IN if left.release.level >= 5 else ""
    (left.folder / "inventory.yaml").write_text(tls + sign_in + INVENTORY)
    left.release.run("wardpostctl", "cluster", "init", "inventory.yaml", cwd=left.folder)


@stored_since(V0_2)
def test_bundles_install_and_a_second_init_keeps_the_keys(left, request):
    left.by(store_bundles, "bundles")
    keys = contents(left.folder / "wardpost-ca") | contents(left.folder / "wardpost-cluster/keys")
    host = server(request.getfixturevalue("site"), 1)

    for role in ("router", "gateway"):
        shutil.copy(left.folder / f"wardpost-cluster/{role}-1.bundle", host.home)
        host.run(f"wardpostctl cluster install {role}-1.bundle")
        host.run(f"wardpost-{role} --check-config --config /etc/wardpost/{role}.yaml")

    CURRENT.run("wardpostctl", "cluster", "init", "inventory.yaml", cwd=left.folder)
    assert len(keys) >= 8 and keys.items() <= contents(left.folder).items()
