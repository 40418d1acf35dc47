"""deploy/wardpost-journal, with stand-ins for ssh, journalctl and the commands that change the machine.
`make test-install` runs it with the real ones."""
import os
import subprocess
import time

import pytest

from conftest import ROOT

SCRIPT = ROOT / "deploy/wardpost-journal"
HOST_KEY = "ssh-ed25519 " + "A" * 68
STAND_INS = {
    "ssh": f'for last; do :; done; SSH_ORIGINAL_COMMAND=$last exec {SCRIPT} serve',
    "journalctl": 'for word; do case $word in --since=@*) since=${word#*@} ;; esac; done\n'
                  'awk -F. -v since="$since" \'$1 >= since\' "$WORK/router"; printf "9 torn"',
    "ssh-keygen": f'for last; do :; done; : >"$last"; echo "ssh-ed25519 {"B" * 68} comment" >"$last.pub"',
    # A connection's last sleep may outlive it, and a file cannot be written while it is being started.
    "sleep": '[ -n "$CONNECTION_LASTS" ] && exec /bin/sleep 0.05',
    "id": "echo 999", "chgrp": ":", "usermod": ":", "systemctl": 'echo "$*" >>"$WORK/systemctl"',
}


@pytest.fixture
def shell(tmp_path):
    (tmp_path / "bin").mkdir()
    (tmp_path / "logs").mkdir()
    for name, text in STAND_INS.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    (tmp_path / "host.pub").write_text(f"{HOST_KEY} root@r1\n")
    environment = {"PATH": f"{tmp_path}/bin:{SCRIPT.parent}:{os.environ['PATH']}", "WORK": str(tmp_path),
                   "WARDPOST_JOURNAL_HOME": f"{tmp_path}/home", "WARDPOST_JOURNAL_LOGS": f"{tmp_path}/logs",
                   "WARDPOST_JOURNAL_HOST_KEY": f"{tmp_path}/host.pub"}

    def run(line, status=0):
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], env=environment, text=True, timeout=60,
                              capture_output=True, stdin=subprocess.DEVNULL)
        assert done.returncode == status, done
        return done.stdout + done.stderr
    return run


def add(shell):
    shell("wardpost-journal key | wardpost-journal allow | wardpost-journal add r1.example")


def test_the_installation_step_admits_one_command_and_can_be_repeated(shell, tmp_path):
    add(shell)
    add(shell)
    assert (tmp_path / "home/.ssh/authorized_keys").read_text() == (
        f'restrict,command="{SCRIPT} serve" ssh-ed25519 {"B" * 68}\n')
    assert (tmp_path / "home/known_hosts").read_text() == f"r1.example {HOST_KEY}\n"
    assert "restart wardpost-journal@r1.example.service" in (tmp_path / "systemctl").read_text()
    shell("wardpost-journal remove r1.example")
    assert "no router" in shell("wardpost-journal status", 69)


def test_an_interruption_leaves_no_gap_and_is_reported(shell, tmp_path):
    now = int(time.time())
    lines = [f"{now - age}.000001 r1 wardpost-audit[7]: {age}\n" for age in (90000, 50000, 40000, 0)]
    add(shell)
    assert "no line yet" in shell("wardpost-journal status", 69)
    (tmp_path / "router").write_text("".join(lines[:2]))
    shell("wardpost-journal follow r1.example")
    assert "STALE" in shell("wardpost-journal status", 69)
    (tmp_path / "router").write_text("".join(lines))
    shell("wardpost-journal follow r1.example")
    assert "current" in shell("wardpost-journal status")
    assert shell("wardpost-journal export 2>/dev/null") == "".join(lines[:2] + lines[1:])


def test_only_a_lasting_connection_tells_the_router_of_its_collector(shell, tmp_path):
    add(shell)
    contact = tmp_path / "home/contact/last"
    os.utime(contact, (1, 1))
    (tmp_path / "router").touch()
    shell("wardpost-journal follow r1.example")
    assert contact.stat().st_mtime == 1
    (tmp_path / "bin/journalctl").write_text(
        f"#!/bin/sh\nfor _ in $(seq 600); do [ $(stat -c %Y {contact}) = 1 ] || exit 0; sleep; done\n")
    shell("CONNECTION_LASTS=1 wardpost-journal follow r1.example")
    assert contact.stat().st_mtime > 1


@pytest.mark.parametrize("line, status", [
    ("echo 'command=\"sh\" ssh-ed25519 AAAA' | wardpost-journal allow", 65),
    ("wardpost-journal add r1.example", 65),
    (f"echo {HOST_KEY} | wardpost-journal add ../r1", 64),
    ("SSH_ORIGINAL_COMMAND='1 --unit=ssh' wardpost-journal serve", 64),
    ("wardpost-journal export", 66),
    ("wardpost-journal remove r1.example", 66),
])
def test_bad_input_changes_nothing(shell, tmp_path, line, status):
    assert shell(line, status).startswith("wardpost-journal: ")
    assert not (tmp_path / "home").exists() and not (tmp_path / "systemctl").exists()
