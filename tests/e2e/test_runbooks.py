"""Runs the commands of docs/operator/runbooks on installed machines. A script stands in for systemctl,
so that CI can run them. tests/install runs them under systemd, and with the playbook."""
import json
import re
import shutil

import pytest

from conftest import wait_until
from runbooks import commands_of, part_of
from sites import await_state, distribute, gateway_ready, server, site  # noqa: F401

SYSTEMCTL = """#!/bin/sh
for unit; do :; done
running() { pgrep -r R,S,D -f "^/usr/local/bin/$unit --config [^ ]*$"; }
case $1 in
is-active) running; exit;;
stop|restart) pid=$(running) && kill $pid; while running; do sleep 0.05; done; [ $1 = restart ] || exit 0;;
esac
install -d -o $unit /run/$unit /var/lib/$unit
rm -f /run/$unit/admin.sock
env -C / setsid setpriv --reuid $unit --regid $unit --init-groups --inh-caps +net_bind_service \\
    --ambient-caps +net_bind_service /usr/local/bin/$unit --config /etc/wardpost/${unit#*-}.yaml \\
    >>/root/$unit.log 2>&1 &
until [ -S /run/$unit/admin.sock ]; do kill -0 $! || exit 1; sleep 0.05; done
"""
SYSLOG = """import os, socket
os.umask(0)
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
log.bind("/dev/log")
while True:
    print(log.recv(65536).decode(), flush=True)
"""
VAULT = "data/data.vault"


class Hospital:
    """Router N is on machine N. Gateways are on machine 50, where the people are too."""

    def __init__(self, place):
        self.site, self.admin = place, place.hosts["admin"]
        self.router = "router-1"  # It runs what the administrator would send over ssh.

    def host(self, name):
        number = 50 if name.startswith("gateway") else int(name.split("-")[1])
        if f"server-{number}" not in self.site.hosts:
            host = server(self.site, number)
            (host.home / "systemctl").write_text(SYSTEMCTL)
            (host.home / "syslog.py").write_text(SYSLOG)
            host.run("install systemctl /usr/sbin/systemctl; mkdir -p /run/systemd/system; "
                     "ln -s . wardpost-cluster")
            host.start("syslog", "/usr/bin/python3 syslog.py")
        return self.site.hosts[f"server-{number}"]

    def inventory(self, routers, gateway):
        self.names = [f"router-{number}" for number in routers] + [gateway]
        text = "public_name: localhost\nshards: 2\nmachines:\n"
        for name in self.names:
            address = self.host(name).name.replace("server-", "10.20.0.")
            text += f"  - {{name: {name}, role: {name.split('-')[0]}, address: {address}}}\n"
        (self.admin.home / "inventory.yaml").write_text(text)
        return text

    def lose(self, *names):
        for name in names:
            self.host(name).run(f"systemctl stop wardpost-{name.split('-')[0]}")

    def run(self, name, command):
        if name.startswith("the administrator") and re.match("wardpostctl (?!cluster init)", command):
            name = self.router
        host = self.admin if name.startswith("the administrator") else self.host(name)
        (host.home / "audit.log").write_text(
            "".join(path.read_text() for path in self.site.folder.glob("*/syslog.log")))
        for bundle in self.admin.home.glob("wardpost-cluster/*.bundle"):
            shutil.copy(bundle, host.home)
        return host.run("echo recover | " + command).stdout

    def follow(self, page, start="", end=None, names=None):
        """Runs a part of a runbook, with its example names replaced. Returns all output."""
        commands = commands_of(part_of(f"runbooks/{page}", start, end), self.names, names)
        return "".join(self.run(place, command) for place, command in commands)

    def serves(self, text):
        ward = self.host("gateway-1")
        wait_until(lambda: gateway_ready(self.site, ward), 60, "a ready gateway")
        ward.run("wardpost --home alice stop; wardpost --home bob stop")  # No waiting out a back-off.
        ward.run(f"wardpost --home alice send bob '{text}'")
        chats = "echo 471108 | WARDPOST_PIN_FD=0 wardpost --home bob chats"
        wait_until(lambda: text in ward.run(chats, check=None).stdout, 60, text)


@pytest.mark.timeout(900)
def test_one_disaster_after_another(site):  # noqa: F811
    hospital = Hospital(site)
    distribute(site, hospital.inventory([1, 2, 3], "gateway-1"))
    for name in hospital.names:
        hospital.run(name, f"wardpostctl cluster install {name}.bundle")
    one, ward = hospital.host("router-1"), hospital.host("gateway-1")
    one.run("wardpostctl cluster await-safe --timeout 120")
    wait_until(lambda: gateway_ready(site, ward), 60, "a ready gateway")
    shutil.copytree(hospital.admin.home / "wardpost-ca", one.home / "wardpost-ca")
    for user, pin in ("alice", ""), ("bob", "--pin"), ("eve", ""):
        link = json.loads(one.run(f"wardpostctl enrol {user} --json").stdout)["link"]
        ward.run(f"echo 471108 | WARDPOST_PIN_FD=0 wardpost --home {user} enrol {link} --device phone {pin}")

    hospital.lose("gateway-1")
    ward.run("rm -r /etc/wardpost")
    hospital.inventory([1, 2, 3], "gateway-3")
    hospital.follow("../machines-by-hand", "### Replace a lost gateway", "\n##")
    await_state(one, "gateway", "gateway-3", "up")

    hospital.lose("router-3")
    hospital.follow("lost-router", end="## If it is gone")
    hospital.lose("router-3")
    hospital.inventory([1, 2, 4], "gateway-3")
    hospital.follow("../machines-by-hand", "### Replace a lost router", "\n##")
    hospital.serves("after a lost router")

    # The survivor is none of the initial routers.
    hospital.lose("router-1", "router-2")
    hospital.router, four = "router-4", hospital.host("router-4")
    denied = four.run("cd /; setpriv --reuid wardpost-router wardpostctl cluster recover --lost router-1", 65)
    assert "as root" in denied.stderr
    hospital.inventory([4, 5, 6], "gateway-3")
    names = {1: 4, 2: 1, 3: 2, 4: 5, 5: 6}
    told = hospital.follow("lost-majority", end="**5.", names=names)
    hospital.follow("../machines-by-hand", "### Add routers after", "\n##", names)
    hospital.follow("lost-majority", "**6.", names=names)
    assert "Recovered on router-4" in told and "journal is complete" in told
    hospital.serves("after a lost majority")

    four.run("wardpostctl device lock eve/phone")
    hospital.lose("router-4", "router-5", "router-6")
    hospital.inventory([7, 8, 9], "gateway-3")
    seven = hospital.host("router-7")
    for host in hospital.admin, seven:
        shutil.copy(four.home / "wardpost.backup", host.home)
    hospital.follow("lost-cluster", end="**3.")
    hospital.lose("router-7")
    (seven.folder / VAULT).unlink()
    shutil.copy(hospital.host("router-5").folder / VAULT, seven.folder / VAULT)
    told = hospital.follow("lost-cluster", "**3.", names={1: 7})
    assert "Restored on router-7" in told and "journal is complete" in told
    hospital.serves("after a lost cluster")
    assert json.loads(seven.run("wardpostctl device list eve --json").stdout)["devices"][0]["locked"]
