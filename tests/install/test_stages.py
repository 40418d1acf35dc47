"""The packages under a real systemd. The stages share one hospital, and each leaves it in service, so any
selection of them can run."""
import csv
import json
import re
import shutil

from conftest import ROOT, run, wait_until
from runbooks import part_of

from .hospital import ON_ROUTER, PREPARE, TEST_PAGE, address_of, await_output, blocks_of, number_of

SLAPD = """include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile /root/ldap.pem
TLSCertificateKeyFile /root/ldap.key
database mdb
directory /root
suffix dc=example,dc=org
rootdn cn=reader,dc=example,dc=org
rootpw reading
"""
STAFF = """dn: dc=example,dc=org
objectClass: domain
dc: example

dn: uid=dana,dc=example,dc=org
objectClass: inetOrgPerson
uid: dana
cn: Dana Okafor
sn: Okafor
"""
RING = """ring: {pbx: '127.0.0.1:5060', allow: 4XXX, caller_id: 4999,
  realm: pbx, credentials_file: sip.login}
"""
PBX = r"""import socket
pbx = socket.socket(type=socket.SOCK_DGRAM)
pbx.bind(("127.0.0.1", 5060))
while True:
    request, caller = pbx.recvfrom(9000)
    first, *lines = request.decode().split("\r\n")
    print(first)
    status = {"INVITE": "486 Busy Here", "OPTIONS": "200 OK"}.get(first.split()[0])
    lines = [line for line in lines if line.startswith(("Via:", "From:", "To:", "Call-ID:", "CSeq:"))]
    if status:
        pbx.sendto("\r\n".join([f"SIP/2.0 {status}", *lines, "Content-Length: 0", "", ""]).encode(), caller)
"""
DIRECTORY = """url: ldaps://ldap.ward.example:636
ca_file: /etc/wardpost/directory-ca.pem
bind_dn: cn=reader,dc=example,dc=org
password_file: /etc/wardpost/directory.password
base: dc=example,dc=org
"""


def await_pool(hospital, *names):
    """Waits until exactly these gateways are up in all three of HAProxy's pools."""
    def up():
        text = hospital.machines["balancer"].run(
            "sleep 0.5; echo show stat | curl -s --unix-socket /run/haproxy-wardpost.sock telnet://localhost"
        ).stdout
        return sorted(row["svname"] for row in csv.DictReader(text.splitlines())
                      if row["svname"].startswith("gateway") and row["status"].startswith("UP"))
    wait_until(lambda: up() == sorted(names * 3), 90, f"the pool {names}")


def fire(machine, name):
    """Adds an early time to an enabled timer, and waits until its service has succeeded."""
    timer, service = f"{name}.timer", f"{name}.service"
    assert machine.unit(timer, "UnitFileState") == "enabled" and machine.unit(timer, "NextElapseUSecRealtime")
    early = f"/run/systemd/system/{timer}.d/early.conf"
    machine.put(early, "[Timer]\nOnActiveSec=1\nRandomizedDelaySec=0\nAccuracySec=1ms\n")
    since = machine.run(f"date +@%s.%6N; systemctl daemon-reload; systemctl restart {timer}").stdout.strip()
    await_output(machine, f"journalctl -u {service} --since {since}", f"Finished {service}")
    assert machine.unit(timer, "LastTriggerUSec") and machine.unit(service, "Result") == "success"
    machine.run(f"rm {early}; systemctl daemon-reload")


def lock_a_phone(hospital, user):
    """Returns once the collector has the line."""
    hospital.enrol(user)
    hospital.admin.run(f"wardpost --home {user} stop")
    hospital.ask(f"device lock {user}/phone")
    await_output(hospital.admin, f"wardpost-journal export | grep -w lock | grep -ow {user}", user)


def bring_journal(hospital, router):
    hospital.admin.run("wardpost-journal export > audit.log; "
                       f"scp audit.log root@{hospital.address_of(router)}:")


def await_collection(hospital):
    await_output(hospital.admin, "wardpost-journal status && echo complete", "complete")
    collected = hospital.admin.run("wardpost-journal status | cut -d: -f1").stdout.split()
    assert set(collected) == set(map(hospital.address_of, hospital.routers))


def test_installation(hospital):
    policies = {row["policy"]: row["value"] for row in hospital.ask("policy list")["policies"]}
    assert policies["default_cover"] == "switchboard"
    await_pool(hospital, *hospital.gateways)
    hospital.serves("after the installation")
    hospital.await_no_alarm()
    for name in hospital.names:
        machine, package = hospital.machines[name], f"wardpost-{name.split('-')[0]}"
        assert machine.unit(package, "UnitFileState") == "enabled"
        assert machine.unit(package, "NRestarts") == "0"
        notices = machine.run(f"cat /usr/share/doc/{package}/third-party-notices").stdout
        assert ("libxxhash-dev" if name in hospital.routers else "jsqr") in notices


def test_two_phones(hospital):
    await_pool(hospital, *hospital.gateways)
    phones = hospital.lab.machine("phones", "10.20.0.50").enter(False)
    run(*phones, "node", ROOT / "client/web/test/first-message.mjs", hospital.folder, "10.20.0.20",
        hospital.admin.home / "ward.pem", *hospital.links, check=0, timeout_s=300)


def test_alert(hospital):
    """It precedes every fault, because a new Prometheus repeats the warnings that the cluster still has."""
    monitor, router = hospital.machines["services"], hospital.machines["router-3"]
    hospital.admin.run("scp wardpost-tools_*.deb wardpost-cluster/prometheus.yml root@10.20.0.30:")
    monitor.run("apt install ./wardpost-tools_*.deb")
    monitor.run("cp prometheus.yml /etc/prometheus; systemctl start prometheus")

    def instances(query):
        text = monitor.run(f"sleep 1; curl -sf localhost:9090/api/v1/query --data-urlencode 'query={query}'",
                           check=None).stdout
        return {row["metric"]["instance"] for row in json.loads(text)["data"]["result"]} if text else None

    wait_until(lambda: instances("wardpost_up == 1") == set(hospital.names), 90, "all scrapes")
    assert instances('ALERTS{alertstate="firing"}') == set()
    router.cut_power()
    down = 'ALERTS{alertname="WardpostDown", alertstate="firing"}'
    assert wait_until(lambda: instances(down), 120, "the alert") == {"router-3"}
    await_pool(hospital, *hospital.gateways)
    monitor.run("systemctl stop prometheus")
    router.power_on()
    router.await_boot()
    router.run("wardpostctl cluster await-safe --timeout 300")


def test_load_balancer(hospital):
    """A gateway without routers leaves the pool."""
    await_pool(hospital, "gateway-1", "gateway-2")
    for name in hospital.routers:
        hospital.lab.cut("gateway-1", name)
    await_pool(hospital, "gateway-2")
    hospital.lab.heal()
    await_pool(hospital, "gateway-1", "gateway-2")


def test_bridge(hospital):
    admin, machine = hospital.admin, hospital.machines["services"]
    hospital.describe_bridge(RING)
    admin.put("secrets/bridge/sip.login", "wardpost\n{{ not a template }}\n")
    hospital.apply()
    machine.run("grep -Fx '{{ not a template }}' /etc/wardpost/bridge/sip.login")
    assert '"state":"accepted"' in admin.run(TEST_PAGE.replace('"stat"', '"urgent"')).stdout
    await_output(admin, "wardpost --home switchboard chats", "Test page")

    machine.put("pbx.py", PBX)
    machine.run("systemd-run --unit pbx python3 -u /root/pbx.py")
    hospital.ask("ring set ann --call 4001")
    hospital.ask("ring test ann --no-wait")
    await_output(machine, "journalctl -u pbx", "ACK sip:4001@")

    # A rejected file is not left for the next start to find.
    pid = machine.unit("wardpost-bridge", "MainPID")
    admin.put("secrets/bridge/lab.token", "short")
    assert "rejected by wardpost-bridge" in hospital.play(check=2)
    machine.run("wardpost-bridge --check-config --config /etc/wardpost/bridge.yaml")
    admin.run("openssl rand -hex 32 >secrets/bridge/lab.token")
    machine.run("rm /etc/wardpost/bridge/lab@bridge-1.secret")
    hospital.ask("device remove lab/bridge-1.stat")  # As after the restore of an older backup.
    hospital.machines["balancer"].run("systemctl stop haproxy")
    hospital.play()
    await_pool(hospital, *hospital.gateways)
    await_output(admin, "wardpostctl --socket admin.sock bridge list | tr -s ' '", "lab connected connected")
    await_output(admin, TEST_PAGE.replace('"stat"', '"urgent"'), '"state":"accepted"')
    assert machine.unit("wardpost-bridge", "MainPID") == pid
    assert machine.unit("wardpost-bridge", "NRestarts") == "0"

    hospital.link("newcomer")
    admin.run("sed -i 's/name: lab/name: newcomer/' settings/bridge.yaml")
    assert "Give the sender another name" in hospital.apply("--check", check=2)

    hospital.rows.clear()
    hospital.write_inventory()
    admin.run("rm settings/bridge.yaml")
    hospital.ask("ring set ann --call none")
    hospital.ask("policy set ringer none")
    assert "-e remove=bridge-1" in hospital.apply(check=2)
    assert "run bridge forget bridge-1" in hospital.play("-e remove=bridge-1")
    assert machine.unit("wardpost-bridge", "ActiveState") == "inactive"
    assert machine.run("ls /etc/wardpost/bridge").stdout == ""
    assert hospital.ask("bridge list")["bridges"] == hospital.ask("device list ringer")["devices"] == []


def test_watchdog(hospital):
    """systemd replaces the servers that hang, and no other."""
    hung = {"router-2": "wardpost-router", "gateway-2": "wardpost-gateway"}
    for name, unit in hung.items():
        hospital.machines[name].run(f"systemctl kill --signal STOP --kill-whom main {unit}")
    for name, unit in hung.items():
        machine = hospital.machines[name]
        await_output(machine, f"journalctl -u {unit}", "Failed with result 'watchdog'", 180)
        await_output(machine, f"systemctl show --property SubState {unit}", "SubState=running")
    restarts = {name: hospital.machines[name].unit(f"wardpost-{name.split('-')[0]}", "NRestarts")
                for name in hospital.names}
    assert restarts == {name: "1" if name in hung else "0" for name in hospital.names}
    hospital.ask("cluster await-safe --timeout 300")
    hospital.serves("after the watchdog")


def test_reboot(hospital):
    hospital.await_gateways()
    hospital.admin.run("wardpost --home ben stop; wardpost --home ann send ben 'before the reboot'; "
                       "wardpost --home ann stop")
    hospital.reboot()
    hospital.serves("after the reboot")
    assert "before the reboot" in hospital.admin.run("wardpost --home ben history ann").stdout


def test_backup_timer(hospital):
    """The playbook has scheduled both jobs on every router, and run them once."""
    for name in hospital.routers:
        router = hospital.machines[name]
        for job in "backup", "archive":
            assert router.unit(f"wardpost-{job}.timer", "UnitFileState") == "enabled"
        router.run("test -d /var/lib/wardpost-backup/archive; rm /var/lib/wardpost-backup/wardpost-*.backup")
    fire(router, "wardpost-backup")
    router.run("wardpostctl backup verify $(ls /var/lib/wardpost-backup/wardpost-*.backup | tail -n 1)")
    hospital.machines[hospital.routers[0]].run("\n".join(blocks_of("backup", "## Schedule it")[0]))


def test_directory_timer(hospital):
    server, router = hospital.machines["services"], hospital.machines[hospital.routers[0]]
    hospital.pki.issue("ldap", "root", "subjectAltName=DNS:ldap.ward.example")
    for name in ("ldap.pem", "ldap.key"):
        shutil.copy(hospital.folder / name, server.home)
    (server.home / "slapd.conf").write_text(SLAPD)
    (server.home / "staff.ldif").write_text(STAFF)
    server.run("slapadd -f slapd.conf -l staff.ldif; "
               "systemd-run --service-type forking slapd -f /root/slapd.conf -h ldaps://10.20.0.30")

    router.put("/etc/wardpost/directory-ca.pem", (hospital.folder / "root.pem").read_text())
    (router.home / "directory.yaml").write_text(DIRECTORY)
    (router.home / "directory.password").write_text("reading\n")
    page = part_of("directory", "    install -m", "\n\n")
    for command in page.splitlines():
        assert "dana" not in json.dumps(hospital.ask("user list"))
        router.run(command)
    fire(router, "wardpost-directory")
    assert "Dana Okafor" in json.dumps(hospital.ask("user list"))


def test_journal_collection(hospital):
    """A lock that is made while the collector is off arrives after its reboot."""
    admin, router = hospital.admin, hospital.machines[hospital.routers[0]]
    await_output(admin, "wardpost-journal status && echo complete", "complete")
    hospital.enrol("carol")
    admin.shut_down()
    router.run("wardpostctl device lock carol/phone")
    admin.power_on()
    admin.await_boot()
    hospital.forward(router.name)
    await_output(admin, "wardpost-journal export | grep -w lock", "carol")


def test_settings_and_edits(hospital):
    admin, name = hospital.admin, hospital.gateways[0]
    hospital.machines[name].run("echo 'log_level: warn' >>/etc/wardpost/gateway.yaml")
    admin.put("settings/gateway.yaml", "limits: {receive_maximum: 33}")
    assert "Run wardpostctl cluster init again" in hospital.play(check=2)

    # The only gateway that works is not restarted, and the next run remembers that it must be.
    gateway, other = hospital.machines[name], hospital.machines[hospital.gateways[1]]
    pid = gateway.unit("wardpost-gateway", "MainPID")
    other.cut_power()
    told = hospital.apply(check=2)
    assert "kept: log_level;" in told and f"{other.name} was not reached" in told
    assert gateway.unit("wardpost-gateway", "MainPID") == pid
    other.power_on()
    other.await_boot()
    hospital.play()
    assert gateway.unit("wardpost-gateway", "MainPID") != pid
    gateway.run("grep 'receive_maximum: 33' /etc/wardpost/gateway.yaml; "
                "grep 'log_level: .warn' /etc/wardpost/gateway.yaml")
    hospital.serves("after new settings")


def test_replace_all_routers(hospital):
    """No other machine gets a new bundle, so the gateways' configuration names only routers that are gone."""
    page = part_of("machines-by-hand", "## Add and remove machines", "**Revoke a gateway.**")
    admit, *removal = re.findall(r"^    (.+)", page, re.MULTILINE)
    for old in hospital.routers:
        (new,), stays = hospital.new_names("router", 1), hospital.routers[1]
        hospital.forward(stays)
        hospital.write_inventory(new=[new])
        hospital.admin.run(PREPARE[-1])
        hospital.deliver(new).run(ON_ROUTER[-1].replace("NAME", new))
        hospital.admin.run(admit.replace("router-4", new) + " --timeout 600")
        hospital.machines[new].run("\n".join(blocks_of("backup", "## Schedule it")[0]))
        for command in removal:
            hospital.machines[stays].run(command.replace("router-2", old) + " --timeout 600")
        hospital.machines[old].run("systemctl disable --now wardpost-router")
        hospital.collect(new)
        hospital.admin.run(f"wardpost-journal remove {address_of(old)}")
        hospital.lose(old)
        hospital.write_inventory(without=[old])
    for name in hospital.gateways:
        config = hospital.machines[name].run("cat /etc/wardpost/gateway.yaml").stdout
        assert not any(address_of(router) in config for router in hospital.routers)
    hospital.reboot()
    hospital.serves("after replacing every router")
    hospital.await_no_alarm()


def test_lost_gateway(hospital):
    hospital.lose("gateway-1")
    hospital.write_inventory(without=["gateway-1"], new=["gateway-3"])
    hospital.follow("runbooks/lost-gateway", names={1: number_of(hospital.routers[0])})
    hospital.serves("after a lost gateway")
    rows = hospital.ask("gateway list")["gateways"]
    assert {row["node"] for row in rows if row["up"]} == set(hospital.gateways)


def test_lost_router(hospital):
    first, _, lost = hospital.routers
    (new,) = hospital.new_names("router", 1)
    hospital.lose(lost)
    hospital.write_inventory(without=[lost], new=[new])
    hospital.follow("runbooks/lost-router", "## If it is gone", names={3: number_of(lost), 4: number_of(new)})
    await_collection(hospital)
    hospital.serves("after a lost router")


def test_lost_majority(hospital):
    survivor, *lost = old = hospital.routers
    new = hospital.new_names("router", 2)
    lock_a_phone(hospital, "erin")
    hospital.lose(*lost)
    bring_journal(hospital, survivor)
    hospital.write_inventory(without=lost, new=new)
    told = hospital.follow("runbooks/lost-majority", names=dict(enumerate(map(number_of, old + new), 1)))
    assert f"Recovered on {survivor}" in told and "journal is complete" in told
    await_collection(hospital)
    hospital.serves("after a lost majority")
    assert hospital.ask("device list erin")["devices"][0]["locked"]


def test_lost_cluster(hospital):
    """No disk survives. A gateway has local edits, and a phone was locked after the backup."""
    lost, new = hospital.routers, hospital.new_names("router", 3)
    hospital.enrol("frank")
    hospital.serves("before the loss")
    hospital.machines[hospital.gateways[0]].run("echo 'log_level: debug' >>/etc/wardpost/gateway.yaml")
    hospital.ask("backup create wardpost.backup")
    hospital.ask("device lock frank/phone")
    await_output(hospital.admin, "wardpost-journal export | grep -w lock", "frank")
    hospital.lose(*lost)

    hospital.write_inventory(without=lost, new=new)
    hospital.follow("runbooks/lost-cluster", end="**3.")
    hospital.admin.run(f"scp wardpost.backup root@{address_of(new[0])}:")
    bring_journal(hospital, new[0])
    told = hospital.follow("runbooks/lost-cluster", "**3.", names={1: number_of(new[0])})
    assert f"Restored on {new[0]}" in told and "journal is complete" in told
    hospital.forward(new[0])
    assert hospital.ask("device list frank")["devices"][0]["locked"]

    # Ben's agent is still running, so it can deposit its key share again.
    hospital.await_gateways()
    hospital.admin.run("wardpost --home ann stop; wardpost --home ann send ben 'after a lost cluster'")
    await_output(hospital.admin, "wardpost --home ben chats", "after a lost cluster", 180)
    hospital.apply()
    await_collection(hospital)
