"""`cluster init`, `cluster install` and `cluster admit`, with host names, IPv6 and certificate files."""
import json
import shutil

import pytest
import yaml

import sites
from conftest import ROOT, need_program, run, wait_until
from pki import Pki
from sites import await_state, distribute, gateway_ready, server

site = sites.site  # a fixture

REFUSED = 65
INVENTORY = """public_name: localhost
machines:
  - {name: router-1, role: router, address: 10.20.0.1}
  - {name: router-2, role: router, address: 10.20.0.2}
  - {name: router-3, role: router, address: 10.20.0.3}
  - {name: gateway-1, role: gateway, address: 10.20.0.1}
"""
MORE = """  - {name: router-4, role: router, address: 10.20.0.4}
  - {name: gateway-2, role: gateway, address: 10.20.0.4}
"""
BRIDGE = "  - {name: bridge-1, role: bridge, address: 10.20.0.1}\n"


def init(folder, text=INVENTORY, check=0):
    (folder / "inventory.yaml").write_text(text)
    return run("wardpostctl", "cluster", "init", folder / "inventory.yaml", check=check)


def contents(folder, pattern="**/*"):
    return {path: path.read_bytes() for path in folder.glob(pattern) if path.is_file()}


def files_of(folder, name):
    return json.loads((folder / f"wardpost-cluster/{name}.bundle").read_text())["files"]


@pytest.mark.parametrize("old, new, told", [
    ("router-2", "router-1", ':4: the name "router-1" is already used in line 3'),
    ("10.20.0.2", "10.20.0.1", ':4: the address "10.20.0.1" is already used'),
    ("router-3, role: router", "router-3, role: gateway", "two routers cannot"),
    ("address: 10.20.0.2", "adress: 10.20.0.2", ':4: unknown key "adress"'),
    ("role: gateway", "role: both", "must be router, gateway or bridge"),
    ("  - {name: gateway", "#", "1 to 64 gateways"),
    ("10.20.0.2", "10.20.0.256", "must be a host name or an IP address"),
    ("10.20.0.2", "'10.20.0.2:7401'", "without port"),
    ("router-2", "../router-2", '"name" may hold'),
    ("machines:", "last_resort: '{{ 1 }}'\nmachines:", "must be a username"),
    ("machines:", "last_resort: #switchboard\nmachines:", "# begins a comment"),
    ("machines:", "last_resort: %switchboard\nmachines:", "needs quotes"),
    ("machines:", "journal_collector: -oX\nmachines:", "must be a host name"),
    ("machines:", "manage_haproxy: true\nmachines:", 'needs "load_balancers"'),
    ("machines:", "shards: 3\nmachines:", "power of two"),
    ("machines:", "load_balancers: front\nmachines:", "must list IP addresses"),
    ("machines:", "push_contact: it@ward.example\nmachines:", "must start with mailto:"),
    ("machines:", "push_contact: mailto:it@localhost\nmachines:", "Apple refuses"),
    ("machines:", "alertmanager: alerts:9093\nmachines:", 'needs "monitoring: true"'),
    ("machines:", "alertmanager: alerts\nmachines:", "must list HOST:PORT"),
    ("machines:", "alertmanager: http://alerts:9093/api\nmachines:", "must list HOST:PORT"),
    ("machines:", "alertmanager: a'b:9093\nmachines:", "must list HOST:PORT"),
    ("machines:", "tls: {key: a.key}\nmachines:", "needs both"),
    ("machines:", "tls: {certificate: a.pem, key: a.key}\nmachines:", "a.pem"),
])
def test_a_wrong_inventory_gets_one_error_and_writes_nothing(tmp_path, old, new, told):
    done = init(tmp_path, INVENTORY.replace(old, new), check=REFUSED)
    assert told in done.stderr and done.stderr.count("\n") == 1 and done.stdout == ""
    assert [path.name for path in tmp_path.iterdir()] == ["inventory.yaml"]


def reactors_of(folder, name):
    return yaml.safe_load(files_of(folder, name)["router.yaml"])["reactors"]


def with_keys(text, keys):
    return text.replace("role: router", f"role: router, {keys}")


@pytest.mark.parametrize("keys, shards, alone, beside_a_gateway", [
    ("cores: 1", 16, 1, 1), ("cores: 2", 16, 1, 1), ("cores: 4", 16, 2, 1), ("cores: 9", 16, 4, 3),
    ("cores: 64", 4, 4, 4), ("cores: 64", 128, 16, 16), ("cores: 16, reactors: 1", 16, 1, 1)])
def test_a_new_router_gets_reactors_for_its_cores(tmp_path, keys, shards, alone, beside_a_gateway):
    done = init(tmp_path, with_keys(INVENTORY, keys) + f"shards: {shards}\n")
    assert done.stderr == "" and (f"ports 7401 to {7400 + alone}." in done.stdout) == (alone > 1)
    assert [reactors_of(tmp_path, name) for name in ("router-1", "router-2")] == [beside_a_gateway, alone]

    # The files are those that `reactors` gives, so every release can read them.
    names = ("router-1", "router-2", "gateway-1")
    derived = [files_of(tmp_path, name) for name in names]
    stated = with_keys(INVENTORY, f"reactors: {alone}") + f"shards: {shards}\n"
    init(tmp_path, stated.replace(f"reactors: {alone}", f"reactors: {beside_a_gateway}", 1))
    assert [files_of(tmp_path, name) for name in names] == derived


def test_a_resized_router_keeps_its_reactors(tmp_path):
    def line(number):
        return f"  - {{name: router-{number}, role: router, address: 10.20.0.{number}}}\n"

    def reactors(*numbers):
        return [reactors_of(tmp_path, f"router-{number}") for number in numbers]

    init(tmp_path)
    init(tmp_path, INVENTORY + line(4) + with_keys(line(5), "cores: 8"))
    assert reactors(2, 4, 5) == [1, 1, 4]
    resized = with_keys(INVENTORY + line(4) + line(5) + line(6), "cores: 16")
    assert '"router-5" keeps reactors: 4' in init(tmp_path, resized).stderr
    assert reactors(2, 4, 5, 6) == [1, 1, 4, 8]
    without_cores = INVENTORY + line(4) + line(5) + line(6)
    assert '"router-5" keeps reactors: 4' in init(tmp_path, without_cores).stderr
    assert reactors(2, 4, 5, 6) == [1, 1, 4, 8]
    stated = without_cores.replace("router-5,", "router-5, reactors: 2,")
    assert '"router-5" had reactors: 4' in init(tmp_path, stated).stderr

    # Without the earlier bundle, the operator must state the number.
    (tmp_path / "wardpost-cluster/router-5.bundle").unlink()
    assert 'copy "reactors" from' in init(tmp_path, resized, check=REFUSED).stderr
    init(tmp_path, resized.replace("router-5,", "router-5, reactors: 4,"))
    assert reactors(5) == [4]

    # A restore begins with empty routers.
    (tmp_path / "inventory.yaml").write_text(resized)
    run("wardpostctl", "cluster", "init", tmp_path / "inventory.yaml", "--for-restore")
    assert reactors(2, 4, 5, 6) == [8, 8, 8, 8]


def test_the_tls_certificate_must_fit(tmp_path):
    pki = Pki(tmp_path)
    pki.issue("root")
    pki.issue("good", "root")
    pki.issue("other", "root", "subjectAltName=DNS:other.example")
    pki.issue("old", "root", expired=True)

    def using(key, *chain):
        return INVENTORY + f"tls: {{certificate: {pki.chain(*chain).name}, key: {key}.key}}\n"

    for text, told in ((using("other", "other", "root"), "would reject"),
                       (using("old", "old", "root"), "expired"),
                       (using("other", "good", "root"), "not the private key"),
                       (using("good", "good"), "append it")):
        assert told in init(tmp_path, text, check=REFUSED).stderr
        assert not list(tmp_path.glob("wardpost-*"))
    assert init(tmp_path, using("good", "good", "root")).stderr == ""
    assert files_of(tmp_path, "gateway-1")["gateway-tls.key"] == (tmp_path / "good.key").read_text()


def test_a_bundle_has_only_its_own_secrets(tmp_path):
    init(tmp_path)
    keys = tmp_path / "wardpost-cluster/keys"
    secrets = {path.name: path.read_text() for path in [*keys.glob("*.key"), *keys.glob("*_secret")]}
    for name, shared in (("router-2", "cluster.key"), ("gateway-1", "tls.key")):
        held = {secret for secret, text in secrets.items() if text in files_of(tmp_path, name).values()}
        assert held == {shared, f"{name}.cert_secret"}
    for path in [*keys.parent.glob("*.bundle"), *(keys / name for name in secrets)]:
        assert path.stat().st_mode & 0o777 == 0o600


def test_running_again_never_replaces_a_key(tmp_path):
    init(tmp_path)
    (tmp_path / "wardpost-ca/root.key").unlink()
    before = contents(tmp_path / "wardpost-ca") | contents(tmp_path / "wardpost-cluster/keys")
    router = files_of(tmp_path, "router-1")
    init(tmp_path, "\ufeff" + INVENTORY.replace("\n", "\r\n"))
    assert files_of(tmp_path, "router-1") == router
    init(tmp_path, INVENTORY + MORE)
    assert before.items() <= contents(tmp_path).items() and not (tmp_path / "wardpost-ca/root.key").exists()

    before = contents(tmp_path, "*/**/*")
    for text in (INVENTORY + "shards: 8\n", INVENTORY.replace("10.20.0.2", "10.20.0.9"),
                 INVENTORY.replace("localhost", "127.0.0.1")):
        assert "cannot change" in init(tmp_path, text, check=REFUSED).stderr
    assert contents(tmp_path, "*/**/*") == before
    for lost, status in (("keys/cluster.key", 74), ("cluster.json", REFUSED)):
        (tmp_path / "wardpost-cluster" / lost).unlink()
        assert "restore it" in init(tmp_path, check=status).stderr
        assert not (tmp_path / "wardpost-cluster" / lost).exists()


def test_renewal_never_replaces_the_private_tls_ca(tmp_path):
    init(tmp_path)
    keys = tmp_path / "wardpost-cluster/keys"
    (keys / "ca.key").rename(tmp_path / "offline.key")
    init(tmp_path)
    (keys / "tls.key").unlink()
    before = contents(tmp_path)
    assert "ca.key" in init(tmp_path, check=74).stderr and contents(tmp_path) == before

    (tmp_path / "offline.key").rename(keys / "ca.key")
    assert init(tmp_path).stderr == ""
    chain = files_of(tmp_path, "gateway-1")["gateway-tls.pem"].encode()
    assert chain != before[keys / "tls.pem"] and chain.endswith(before[keys / "ca.pem"])


def test_existing_bundles_never_get_a_new_cluster_id(tmp_path):
    init(tmp_path)
    (tmp_path / "wardpost-ca").rename(tmp_path / "elsewhere")
    (tmp_path / "wardpost-cluster/cluster.json").unlink()
    before = contents(tmp_path)
    assert "restore it" in init(tmp_path, check=REFUSED).stderr and contents(tmp_path) == before


def test_a_later_bundle_lists_a_router_that_is_still_there(tmp_path):
    def contacts(*numbers):
        """Updates the inventory. Returns {router: (whether it joins, the numbers in its cluster.routers)}."""
        routers = "".join(f"  - {{name: router-{n}, role: router, address: 10.20.0.{n}}}\n" for n in numbers)
        init(folder, INVENTORY.split("  - ")[0] + routers + INVENTORY.splitlines(True)[-1])
        found = {n: yaml.safe_load(files_of(folder, f"router-{n}")["router.yaml"])["cluster"]
                 for n in numbers}
        return {n: (part["join"], [int(row["node"][-1]) for row in part["routers"]])
                for n, part in found.items()}

    folder = tmp_path
    contacts(1, 2, 3)
    assert contacts(2, 3, 4) == {2: (False, [1, 2, 3]), 3: (False, [1, 2, 3]), 4: (True, [1, 2, 3])}
    assert contacts(3, 4, 5) == {3: (False, [4, 5, 3]), 4: (True, [1, 2, 3]), 5: (True, [1, 2, 3])}
    assert contacts(4, 5, 6)[6] == (True, [4, 5, 3])
    folder = tmp_path / "pilot"
    folder.mkdir()
    assert contacts(1) == {1: (False, [1])}
    assert contacts(1, 2, 3) == {1: (True, [2]), 2: (True, [1]), 3: (True, [1])}


def test_haproxy_and_prometheus_accept_their_files(tmp_path):
    text = (INVENTORY + MORE.replace("10.20.0.4", "'fd20::4'")
            + "monitoring: true\nload_balancers: 10.20.0.20, fd20::20\n")
    assert "reach nobody" in init(tmp_path, text).stdout
    folder = tmp_path / "wardpost-cluster"
    run(need_program("/usr/sbin/haproxy"), "-c", "-f", folder / "haproxy.cfg", check=0)
    run(need_program("promtool"), "check", "config", "--syntax-only", folder / "prometheus.yml", check=0)

    text += "alertmanager: alerts:9093, https://[fd20::30]:443/\n"
    assert "reach nobody" not in init(tmp_path, text).stdout
    run(need_program("promtool"), "check", "config", "--syntax-only", folder / "prometheus.yml", check=0)
    assert yaml.safe_load((folder / "prometheus.yml").read_text())["alerting"]["alertmanagers"] == [
        {"scheme": "http", "static_configs": [{"targets": ["alerts:9093"]}]},
        {"scheme": "https", "static_configs": [{"targets": ["[fd20::30]:443"]}]}]


def test_certificate_files_in_a_configuration(tmp_path):
    for name in ("own", "peer"):
        run("wardpostctl", "keygen", "certificate", tmp_path / name, check=0)
    before = contents(tmp_path)
    run("wardpostctl", "keygen", "certificate", tmp_path / "own", check=REFUSED)
    assert contents(tmp_path) == before
    (tmp_path / "gateway.yaml").write_text(
        "node: g\ncluster_id: 00c0ffee00c0ffee\nfabric_key_file: own_secret\nlisten: {mqtt: '127.0.0.1:1'}\n"
        "routers: [{node: r, endpoint: 'tcp://[::1]:7401', certificate: peer}]\n")
    good = (tmp_path / "peer").read_text()
    for text, told in ((good, ""), ("\ufeff" + good.replace("\n", "\r\n"), ""),
                       ((tmp_path / "peer_secret").read_text(), "contains a secret key"),
                       (good[:-10], "not a CURVE"), (good + "x" * 2000, "not a CURVE"), ("", "not a CURVE")):
        (tmp_path / "peer").write_text(text)
        assert told in run("wardpost-gateway", "--check-config", "--config", "gateway.yaml", cwd=tmp_path,
                           check=78 if told else 0).stderr


def failures(host, name):
    """{check: detail} of an installation that must fail and change nothing."""
    before = contents(host.root / "etc/wardpost")
    answer = json.loads(host.run(f"wardpostctl cluster install {name}.bundle --json", check=REFUSED).stdout)
    assert contents(host.root / "etc/wardpost") == before and not answer["installed"]
    return {row["check"]: row["detail"] for row in answer["checks"] if row["result"] == "failed"}


def test_a_name_must_resolve(site):
    admin = site.hosts["admin"]
    for old in ("10.20.0.2", "localhost"):
        (admin.home / "inventory.yaml").write_text(INVENTORY.replace(old, "typo.example"))
        told = admin.run("wardpostctl cluster init inventory.yaml", check=REFUSED).stderr
        assert '"typo.example" does not resolve' in told and told.count("\n") == 1
        assert [path.name for path in admin.home.iterdir()] == ["inventory.yaml"]


@pytest.mark.full
def test_install_says_what_is_wrong(site):
    host = server(site, 1)
    distribute(site, INVENTORY)
    assert "not an address of this machine" in failures(host, "router-2")["address"]
    assert "does not exist" in failures(site.hosts["admin"], "router-1")["package"]
    with site.lab.machines[host.name].listen(443):
        assert "443" in failures(host, "gateway-1")["port"]

    bundle = json.loads((host.home / "router-1.bundle").read_text())
    changed = host.home / "changed.bundle"
    changed.write_text(json.dumps(bundle | {"created_ms": bundle["created_ms"] + 3_600_000}))
    assert "behind" in failures(host, "changed")["clock"]
    changed.write_text(json.dumps(bundle | {"files": bundle["files"] | {"router.key": "damaged"}}))
    assert list(failures(host, "changed")) == ["configuration"]
    for text in (json.dumps(bundle)[:-100], json.dumps(bundle | {"files": {}}),
                 json.dumps(bundle | {"files": bundle["files"] | {"peers/../../stray.cert": ""}})):
        changed.write_text(text)
        assert "damaged" in host.run("wardpostctl cluster install changed.bundle", check=REFUSED).stderr

    host.run("wardpostctl cluster install router-1.bundle --dry-run")
    host.run("mount -t tmpfs memory /var/lib/wardpost-router")
    assert "in memory" in failures(host, "router-1")["disk"]
    assert not (host.root / "etc/wardpost").exists() and not list(host.root.glob("run/wardpost-*"))


def test_installing_again_keeps_keys(site):
    host = server(site, 1)
    config = host.root / "etc/wardpost/router.yaml"
    for text in (INVENTORY, INVENTORY + "admin_group: ops\n"):
        distribute(site, text)
        host.run("wardpostctl cluster install router-1.bundle")
    assert "'ops'" in config.read_text()

    site.hosts["admin"].run("rm -r wardpost-cluster wardpost-ca")
    distribute(site, INVENTORY)
    assert "never overwritten" in failures(host, "router-1")["files"]


def test_install_warns_before_it_replaces_a_certificate(site):
    host = server(site, 1)
    distribute(site, INVENTORY)
    install = "wardpostctl cluster install gateway-1.bundle"
    assert "gateway-tls" not in host.run(f"{install}; {install}").stdout
    (host.root / "etc/wardpost/gateway-tls.pem").write_text("renewed here")
    for options in ("--dry-run", ""):
        assert "gateway-tls.pem.old" in host.run(f"{install} {options}").stdout
    assert (host.root / "etc/wardpost/gateway-tls.pem.old").read_text() == "renewed here"


@pytest.mark.full
def test_gateways_get_one_lasting_push_key(site):
    host, folder = server(site, 1), site.hosts["admin"].home
    push = "push_contact: mailto:it@ward.example\n"
    for text in (INVENTORY, INVENTORY + push, INVENTORY + MORE + push):
        distribute(site, text)
        host.run("wardpostctl cluster install gateway-1.bundle")
    key = host.root / "etc/wardpost/push.key"
    assert key.read_text() == files_of(folder, "gateway-2")["push.key"]
    assert key.stat().st_mode & 0o777 == 0o600 and "push.key" not in files_of(folder, "router-1")


def test_a_bridge_gets_its_settings_and_no_key(tmp_path):
    text = INVENTORY + "monitoring: true\nload_balancers: 10.20.0.9\n"
    init(tmp_path, text)
    before = files_of(tmp_path, "router-1"), (tmp_path / "wardpost-cluster/haproxy.cfg").read_text()
    (tmp_path / "settings").mkdir()
    (tmp_path / "settings/bridge.yaml").write_text("senders: [{name: lab, protocols: [json, smtp]}]\n")
    init(tmp_path, text.replace("machines:\n", "machines:\n" + BRIDGE))
    assert before == (files_of(tmp_path, "router-1"), (tmp_path / "wardpost-cluster/haproxy.cfg").read_text())
    assert "10.20.0.1:7492" in (tmp_path / "wardpost-cluster/prometheus.yml").read_text()
    files = files_of(tmp_path, "bridge-1")
    assert sorted(files) == ["bridge.yaml", "gateway-ca.pem"] and "PRIVATE" not in files["gateway-ca.pem"]
    assert (tmp_path / "wardpost-cluster/keys/ca.pem").read_text() in files["gateway-ca.pem"]
    config = yaml.safe_load(files["bridge.yaml"])
    assert config["senders"] == [{"name": "lab", "protocols": "json, smtp"}] and "listen" not in config


@pytest.mark.full
def test_a_bridge_is_installed_and_keeps_its_senders(site):
    host = server(site, 1)
    distribute(site, INVENTORY + BRIDGE)
    process = start(host, "bridge-1")
    ready = "curl -sf --noproxy '*' http://127.0.0.1:7492/readyz"
    wait_until(lambda: host.run(ready, check=None).returncode == 0, 60, "the bridge's start")
    host.run("printf '%s\\n' 'senders: [{name: lab, protocols: json, addresses: 127.0.0.1}]' "
             "'listen: {http: 127.0.0.1:8444}' >>/etc/wardpost/bridge.yaml")
    distribute(site, INVENTORY + BRIDGE + "monitoring: true\n")
    install = "wardpostctl cluster install bridge-1.bundle"
    assert "lab.token" in host.run(install, check=REFUSED).stderr
    host.run("umask 077; mkdir -p /etc/wardpost/bridge; cd /etc/wardpost/bridge; "
             "echo 0123456789abcdef | tee lab.token lab@bridge-1.secret lab@bridge-1.stat.secret")
    assert "already running" in host.run(install).stdout and process.poll() is None
    config = yaml.safe_load((host.root / "etc/wardpost/bridge.yaml").read_text())
    assert config["senders"][0]["name"] == "lab" and config["management"]["allow_remote"]


@pytest.mark.full
def test_install_starts_the_service_where_systemd_runs(site):
    """A script records the calls of systemctl."""
    host = server(site, 1)
    distribute(site, INVENTORY)
    (host.home / "systemctl").write_text('#!/bin/sh\necho "$@" >>calls\n[ ! -e broken ]\n')
    host.run("chmod +x systemctl; mkdir -p /run/systemd/system")
    install = "PATH=/root:$PATH wardpostctl cluster install gateway-1.bundle"
    host.run(f"{install} --no-start; {install}")
    assert (host.home / "calls").read_text() == "enable --now wardpost-gateway\n"
    assert "journalctl -u wardpost-gateway" in host.run(f"touch broken; {install}", check=69).stderr


def start(host, name):
    host.run(f"umask 077; wardpostctl cluster install {name}.bundle")
    unit = (ROOT / f"deploy/systemd/wardpost-{name.split('-')[0]}.service.in").read_text()
    return host.start_unit(name, unit.replace("@WP_BINDIR@", "/usr/local/bin"))


@pytest.mark.full
@pytest.mark.timeout(600)
def test_a_cluster_with_names_and_ipv6_forms_and_grows(site):
    one, two, three, four = hosts = [server(site, number) for number in (1, 2, 3, 4)]
    for number, host in enumerate(hosts, 1):
        host.run(f"ip address add fd20::{number}/64 dev eth0 nodad; echo multi on >/etc/host.conf")
    site.resolve("two.example", "10.20.0.2")
    site.resolve("four.example", "10.20.0.100", "fd20::4")  # Nothing listens at the first address.
    site.hosts["admin"].run("echo multi on >/etc/host.conf")
    inventory = "shards: 4\n" + INVENTORY.replace("10.20.0.2", "two.example")
    inventory = inventory.replace("10.20.0.3", "'fd20::3'")
    inventory = "push_contact: mailto:it@ward.example\n" + inventory
    distribute(site, inventory)
    for host, name in ((one, "router-1"), (two, "router-2"), (three, "router-3"), (one, "gateway-1")):
        start(host, name)
    await_state(one, "gateway", "gateway-1", "up")
    one.run("wardpostctl cluster await-safe --timeout 120")
    assert (one.root / "etc/wardpost/gateway.yaml").stat().st_mode & 0o777 == 0o640
    assert "already running" in one.run("wardpostctl cluster install router-1.bundle").stdout
    one.run("wardpostctl cluster status --dir elsewhere", check=66)

    # A router moves to another address. Nothing is restarted.
    two.run("ip address delete 10.20.0.2/24 dev eth0")
    await_state(one, "node", "router-2", "reachable", False)
    two.run("ip address add 10.20.0.22/24 dev eth0")
    site.resolve("two.example", "10.20.0.22")
    await_state(one, "node", "router-2", "reachable")
    one.run("wardpostctl cluster await-safe --timeout 120")

    distribute(site, inventory + MORE.replace("10.20.0.4", "four.example"))
    for name in ("router-4", "gateway-2"):
        start(four, name)
        one.run(f"wardpostctl cluster admit {name}.bundle --wait --timeout 150")
    await_state(four, "gateway", "gateway-2", "up")
    wait_until(lambda: gateway_ready(site, four), 60, "a ready gateway")

    # The new router and the new gateway serve people, under the generated CAs.
    shutil.copytree(site.hosts["admin"].home / "wardpost-ca", four.home / "wardpost-ca")
    for user in ("alice", "bob"):
        link = json.loads(four.run(f"wardpostctl enrol {user} --json").stdout)["link"]
        four.run(f"wardpost --home {user} enrol {link}")
    four.run("wardpost --home alice send bob 'bed 4'")
    wait_until(lambda: "bed 4" in four.run("wardpost --home bob chats").stdout, 60, "the message")
    load = four.run("wardpost-bench online --cluster /run/wardpost-router/admin.sock --users 4 --senders 2 "
                    "--rate 20 --warmup 1 --seconds 1 --check --json -")
    assert json.loads(load.stdout)["check"]["delivered"] > 0 and "users deactivated: 7," in load.stderr

    one.run("wardpostctl keygen certificate g.cert; wardpostctl gateway add by-hand --key g.cert")
    await_state(one, "gateway", "by-hand", "key", (one.home / "g.cert").read_text().split('"')[-2])
