"""Every command that reads a user's file refuses 1 GiB of junk after reading a small part of it."""
import os
import re
import subprocess
from pathlib import Path

import pytest

from conftest import BIN, run

READ_BYTES_MAX = 16 << 20
INVENTORY = """public_name: localhost
machines:
  - {name: r, role: router, address: 127.0.0.1}
  - {name: g, role: gateway, address: 127.0.0.1}
"""


def junk_at(path, start):
    """The file is sparse after `start`."""
    with open(path, "wb") as file:
        file.write(start)
        file.truncate(1 << 30)
    path.chmod(0o600)
    return path


@pytest.fixture(scope="module")
def junk(tmp_path_factory):
    """It begins with text, because some readers stop at a NUL byte."""
    start = b"-----BEGIN CERTIFICATE-----\n" + (b"A" * 63 + b"\n") * (READ_BYTES_MAX // 64)
    path = junk_at(tmp_path_factory.mktemp("huge") / "junk", start)
    yield path
    path.unlink()


def refusal(folder, program, *words, stdin=subprocess.DEVNULL):
    """Runs a command that must fail, and returns its message."""
    with open(folder / "told", "w+") as told:
        process = subprocess.Popen([BIN / program, *words], cwd=folder, stdin=stdin, stdout=told, stderr=told)
        try:
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
            read = int(re.search(r"rchar: (\d+)", Path(f"/proc/{process.pid}/io").read_text())[1])
        finally:
            process.kill()
            process.wait()
    text = (folder / "told").read_text(errors="replace")
    assert process.returncode > 0 and process.returncode != 64 and read < READ_BYTES_MAX, (read, text)
    return text


@pytest.mark.parametrize("command", [
    "wardpost-bench report junk -o page.html",
    "wardpost-check junk",
    "wardpost send bob text --gateway 127.0.0.1:MQTT --as lab/engine --secret-file junk",
    "wardpost-router --config junk",
    "wardpost-gateway --config junk",
    "wardpostctl cluster init junk",
    "wardpostctl --socket SOCKET cluster admit junk",
    "wardpostctl --socket SOCKET audit compare junk",
    "wardpostctl --socket SOCKET user import junk",
    "wardpostctl --socket SOCKET gateway add junk-gateway --key ./junk",
    "wardpostctl --socket SOCKET backup create out.backup --encrypt-to junk",
    "wardpostctl backup verify junk",
    "wardpostctl ca gateways localhost:8883 --certificate junk",
])
def test_commands(shared, junk, tmp_path, command):
    (tmp_path / "junk").symlink_to(junk)
    if " ca " in command:
        run("wardpostctl", "ca", "init", "--cluster", "00c0ffee00c0ffee", cwd=tmp_path, check=0)
    command = command.replace("MQTT", str(shared.endpoint()[1]))
    assert "junk" in refusal(tmp_path, *command.replace("SOCKET", shared.node("router-1")["socket"]).split())


@pytest.mark.full
@pytest.mark.parametrize("start", [
    b" " * (20 << 20), b'{"other": [' + b"1," * (10 << 20), b'{"records": ["' + b"a" * (20 << 20),
    b'{"records": [' + b"{}," * (7 << 20)], ids=["blanks", "other JSON", "a long string", "other records"])
def test_junk_that_begins_like_an_audit_export(shared, tmp_path, start):
    junk_at(tmp_path / "junk", start)
    socket = shared.node("router-1")["socket"]
    told = refusal(tmp_path, "wardpostctl", "--socket", socket, "audit", "compare", "junk")
    assert "not a file written by" in told
    (tmp_path / "junk").unlink()


@pytest.mark.parametrize("name, line", [
    ("chain.pem", "tls: {certificate: chain.pem, key: chain.pem}"), ("settings/router.yaml", "")])
def test_files_beside_an_inventory(junk, tmp_path, name, line):
    (tmp_path / "settings").mkdir()
    (tmp_path / name).symlink_to(junk)
    (tmp_path / "inventory.yaml").write_text(INVENTORY + line)
    assert name in refusal(tmp_path, "wardpostctl", "cluster", "init", "inventory.yaml")
