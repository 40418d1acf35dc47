"""Routine work on a cluster that is in use. The stages share its machines, and any selection can run."""
import json
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from .hospital import INIT, await_output, blocks_of, new_hospital, number_of
from .machines import REBOOTED
from .test_playbook import load, members, processes
from .test_stages import await_collection, await_pool, bring_journal

# Installs version 1 of a package, and makes a directory with version 2 the only apt source.
OFFER_UPDATE = """mkdir -p /srv/updates/tree/DEBIAN; cd /srv/updates
for version in 1 2; do
    printf '%s\\n' 'Package: fix' "Version: $version" 'Architecture: all' 'Maintainer: -' 'Description: -' \\
        >tree/DEBIAN/control
    dpkg-deb --build tree $version.deb
done
dpkg --install 1.deb
{ cat tree/DEBIAN/control; echo Filename: ./2.deb; stat -c 'Size: %s' 2.deb; } >Packages
echo "SHA256: $(sha256sum 2.deb | cut -c-64)" >>Packages
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/updates ./' >/etc/apt/sources.list
"""
DROP_IN = "/etc/systemd/system/wardpost-router.service.d/test.conf"


@pytest.fixture(scope="module")
def installed():
    with new_hospital() as hospital:
        hospital.prepare()
        hospital.describe_bridge()
        hospital.install()
        yield hospital


def assert_healthy(hospital, text):
    hospital.forward(hospital.routers[0])
    assert members(hospital) == (3, hospital.routers)
    await_pool(hospital, *hospital.gateways)
    await_collection(hospital)
    hospital.serves(text)
    hospital.await_no_alarm()


def patch(hospital, check):
    """Runs the manual's command, and starts each machine that reboots. Returns their names."""
    ((command,),) = blocks_of("patch-day", "# Patch day", "\n## ")
    rebooted = []
    with ThreadPoolExecutor() as pool:
        play = pool.submit(hospital.admin.run, f"{command} 2>&1 | tee playbook.log", check)
        while not play.done():
            time.sleep(0.1)
            for name, machine in hospital.machines.items():
                if machine.nspawn.poll() != REBOOTED:
                    continue
                machine.cut_power()
                machine.power_on()
                machine.await_systemd()
                for other in set(hospital.names) - {name}:
                    hospital.machines[other].run(f"systemctl is-active wardpost-{other.split('-')[0]}")
                rebooted.append(name)
        play.result()
    return rebooted


def test_patch_day(hospital):
    hospital.await_no_alarm()
    servers = [*hospital.routers, *hospital.gateways, "services"]
    for name in servers:
        hospital.machines[name].run(OFFER_UPDATE)
    # One router starts long after its ssh server, and the next not at all.
    slow, broken = (hospital.machines[name] for name in servers[:2])
    slow.put(DROP_IN, "[Service]\nExecStartPre=sleep 20\n")
    broken.put(DROP_IN, "[Service]\nExecStartPre=false\n")
    with load(hospital, "patch"):
        assert patch(hospital, check=2) == servers[:2]
        for machine in slow, broken:
            machine.run(f"rm {DROP_IN}; systemctl daemon-reload")
        assert patch(hospital, check=0) == servers[2:]
    for name in servers:
        assert hospital.machines[name].run("dpkg-query --show fix").stdout == "fix\t2\n"
    assert_healthy(hospital, "after patch day")


def test_lost_site(hospital):
    survivor, site = hospital.machines["router-1"], ["router-2", "router-3", "gateway-2"]
    hospital.admin.run("wardpost --home ben stop; wardpost --home ann send ben 'before the outage'")
    await_collection(hospital)
    survivor.run("wardpostctl cluster await-safe")
    hospital.lab.split(*site)
    for name in site:
        hospital.machines[name].cut_power()
    await_output(survivor, "wardpostctl cluster status", "runbooks/lost-site.md")
    bring_journal(hospital, "router-1")
    assert "Recovered on router-1" in hospital.follow("runbooks/lost-site", "## Fail over", "## Go back")

    with load(hospital, "outage"):
        # The site powers up by itself. Its old majority serves, and only the survivor cannot reach it.
        hospital.lab.heal()
        for name in site:
            hospital.lab.cut("router-1", name)
            hospital.machines[name].power_on()
            hospital.machines[name].await_boot()
        await_output(hospital.admin, "curl -sf http://10.20.0.12:7491/readyz && echo stale", "stale")
        assert "runbooks/lost-site.md" in hospital.play(check=2)
        await_pool(hospital, "gateway-1")
        hospital.serves("beside the old majority")

        hospital.lab.heal()
        for name in site[:2]:
            await_output(hospital.machines[name], "journalctl -u wardpost-router", "runbooks/lost-site.md")
        hospital.follow("runbooks/lost-site", "## Go back")
    assert_healthy(hospital, "after going back")
    assert "before the outage" in hospital.admin.run("wardpost --home ben history ann").stdout

    # The routers that returned are a majority again.
    survivor.run("systemctl stop wardpost-router")
    hospital.serves("without the survivor")
    survivor.run("systemctl start wardpost-router; wardpostctl cluster await-safe")


def move(hospital, name, address):
    network = hospital.machines[name].network
    hospital.lab.inside(network.name, "ip", "address", "flush", "dev", "eth0")
    hospital.lab.inside(network.name, "ip", "address", "add", f"{address}/24", "dev", "eth0")
    network.address = address
    await_output(hospital.machines["router-1"], "wardpostctl cluster status", "runbooks/changed-address.md")


def test_changed_address(hospital):
    page, second = "runbooks/changed-address", "## If the inventory's"
    with load(hospital, "move"):
        before = processes(hospital)
        move(hospital, "router-3", "10.20.0.150")
        for machine in hospital.machines.values():
            machine.run("sed -i 's/^10.20.0.203 /10.20.0.150 /' /etc/hosts")
        hospital.follow(page, end=second)
        assert processes(hospital) == before

        move(hospital, "router-3", "10.20.0.151")
        hospital.admin.run("sed -i s/r3.ward.example/10.20.0.151/ inventory.yaml")
        assert page in hospital.admin.run(INIT, check=65).stderr
        router = hospital.machines[hospital.rename("router-3", "10.20.0.151")]
        router.run("echo 'log_level: warn' >>/etc/wardpost/router.yaml")
        hospital.follow(page, second)
    router.run("grep 'log_level: .warn' /etc/wardpost/router.yaml")
    assert_healthy(hospital, "after a change of address")


def test_administrator_leaves(hospital):
    page, admin = "runbooks/administrator-leaves", hospital.admin
    routers, gateways = hospital.routers, hospital.gateways
    key = admin.run("mkdir -p pat /media/safe; mv wardpost-ca/root.key /media/safe; "
                    "install -m 600 /var/lib/wardpost-journal/key pat/journal; "
                    "ssh-keygen -q -t ed25519 -N '' -C pat@laptop -f pat/key; cat pat/key.pub").stdout.strip()
    for name in routers:
        hospital.machines[name].run("useradd -m -G wardpost-admins pat; mkdir ~pat/.ssh; "
                                    f"echo {key} | tee -a .ssh/authorized_keys ~pat/.ssh/authorized_keys")

    def logins():
        ssh = f"ssh -o BatchMode=yes -o IdentitiesOnly=yes {hospital.address_of(routers[0])}"
        return [admin.run(f"{ssh} -l {login} -i pat/{file} echo welcome", check=None).returncode in (0, 64)
                for login, file in [("pat", "key"), ("root", "key"), ("wardpost-journal", "journal")]]

    assert all(logins())
    link = hospital.ask("enrol spare")["link"]
    hospital.pki.issue("rekeyed", "root", "subjectAltName=DNS:ward.example", days=90)
    hospital.pki.chain("rekeyed", "root").rename(admin.home / "ward.pem")
    shutil.copy(hospital.folder / "rekeyed.key", admin.home / "ward.key")
    with load(hospital, "leaver"):
        hospital.follow(page, end="**4.")
        hospital.machines["services"].run("rm /etc/wardpost/bridge/*.secret")
        hospital.rename(routers[0])
        hospital.rename(gateways[0])
        hospital.follow(page, "**4.", names={1: number_of(routers[0])})
        for names in [routers[1], gateways[1]], [routers[2]]:
            for name in names:
                hospital.rename(name)
            hospital.apply(f"-e remove={','.join(names)}")
    assert_healthy(hospital, "after new keys")

    assert not any(logins())
    assert admin.run(f"wardpost --home spare enrol {link}", check=None).returncode != 0
    assert {row["node"] for row in hospital.ask("gateway list")["gateways"] if row["revoked"]} == {*gateways}
    await_output(admin, "openssl s_client -connect ward.example:443", "rekeyed")
    hospital.enrol("successor")
    router = hospital.machines[hospital.routers[-1]]
    router.run("cp $(ls /var/lib/wardpost-backup/*.backup | tail -n 1) newest.backup")
    shutil.copy(router.home / "newest.backup", admin.home)
    verified = admin.run("wardpostctl backup verify newest.backup --json "
                         "--secret-key /media/safe/backup-2.key")
    assert json.loads(verified.stdout)["encrypted_to"]
