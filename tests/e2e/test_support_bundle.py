"""`wardpostctl support-bundle` gives away no secret, and is still written when everything is broken."""
import contextlib
import functools
import http.server
import json
import os
import re
import shlex
import socket
import tempfile
import threading
from pathlib import Path

import pytest

import polls
import rawmqtt
from bridges import Bridge, hl7_result
from conftest import BIN, need_program, run, wait_until
from enrolled import enrol
from hosts import make_site
from push_service import PushService, ask_push
from sshd import Network

# The canaries look like ordinary words, so that no pattern can be what removes them.
PATIENT = "quillfeather"
TOKEN = "marzipan"
MOBILE, EXTENSION = "7700900123", "4871"
REFUSED, NOT_FOUND, IO = 65, 66, 74


def sections_of(text):
    parts = re.split(r"^==== (.*) ====\n", text, flags=re.MULTILINE)
    return {"introduction": parts[0], **dict(zip(parts[1::2], parts[2::2]))}


def collect(site, path, *words, **options):
    """Returns the bundle's sections, and the reason for each part that is missing."""
    answer = site.ctl_json("support-bundle", "--out", path, *words, **options)
    assert answer["file"] == str(path)
    sections = sections_of(path.read_text())
    missing = {row["part"]: row["reason"] for row in answer["missing"]}
    assert all(f"  {part}: {reason}\n" in sections["introduction"] for part, reason in missing.items())
    return sections, missing


def await_log(site, node, text):
    wait_until(lambda: text in site.log(node), 30, f"{text} in the log of {node}")


def push_plant(site, service, agent):
    """The push service refuses a wake-up, and quotes a word. Returns the subscription's secrets."""
    def push(**members):
        return ask_push(agent, app="https://ward.example/#notification=", **members)

    subscription = service.ask("subscribe", push()["server_key"])
    service.ask("answer", subscription["clientHash"], {"status": 403, "body": f"no such endpoint {TOKEN}"})
    assert push(subscription=subscription)["state"] == "on"
    push(test=True)
    await_log(site, "gateway-1", f"no such endpoint {TOKEN}")
    return [subscription["endpoint"], subscription["clientHash"], *subscription["keys"].values()]


def messages_plant(site, agent):
    """A patient's name is a page's text, a sender's ID for it, and an unknown recipient."""
    bridge = Bridge(site)
    bridge.post(to="alice", text=f"{PATIENT} has a fever")
    wait_until(lambda: PATIENT in str(agent.texts("@hospital")), 30, "the page")
    with socket.create_connection(bridge.endpoint("mllp"), 30) as line:
        line.sendall(hl7_result(PATIENT, "alice"))
        await_log(site, "bridge-1", f'id="{PATIENT}"')
    bridge.request("POST", "/v1/messages", PATIENT)  # It is not an object.
    login = site.add_person("lab")

    def dropped():
        with contextlib.suppress(rawmqtt.Closed, ConnectionError), \
                rawmqtt.Device(site.endpoint(), *login, version=4) as device:
            device.send(rawmqtt.publish(f"wp/v1/to/{PATIENT}", "x", packet_id=1, version=4, dup=True))
            device.wait(rawmqtt.PUBACK)
        return any(PATIENT in alarm["text"] for alarm in polls.alarms(site))
    wait_until(dropped, 30, "the alarm")
    await_log(site, "router-1", f"to={PATIENT}")
    return [login[1], bridge.token]


def numbers_plant(site, agent, folder):
    """A simulated text message tells a mobile number which extension to call."""
    enrol(site, folder / "bob", "bob").stop()
    site.ctl("user", "set", "alice", "--phone", EXTENSION)
    site.ctl("ring", "set", "bob", "--text", f"pager:+44{MOBILE}")
    site.ctl("alias", "add", f"0{MOBILE}", "bob")
    site.ctl("policy", "set", "ring_after_s", "0")
    assert MOBILE in site.ctl("ring", "list").stdout
    agent.send("bob", f"{PATIENT} has fallen", lane="stat")
    await_log(site, "bridge-1", f"Call {EXTENSION}")


def feed_plant(site, folder):
    """A sync fetches a rota with an unknown name. Its output is in the log, as it would be in the journal."""
    (folder / f"{TOKEN}.csv").write_text(f"start,end,name\n2099-01-01 08:00,2099-01-02 08:00,{PATIENT}\n")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        feed = site.dir / "schedules/cardio.yaml"
        feed.parent.mkdir()
        feed.touch(0o600)
        feed.write_text(f"url: http://127.0.0.1:{server.server_port}/{TOKEN}.csv\nzone: UTC\n")
        site.ctl("role", "add", "cardio")
        done = site.ctl("role", "sync", "--config", feed.parent, check=None)
    assert PATIENT in done.stdout + done.stderr
    with open(site.dir / "router-1/log", "a") as log:
        log.write(done.stdout + done.stderr)


def secrets_of(site, *more):
    """The long words in every key and credential file."""
    paths = [*site.dir.rglob("*.key"), *site.dir.glob("credentials/*"), *more]
    words = [word for path in paths if path.is_file()
             for word in re.findall(r'[^\s"]{32,}', path.read_text(errors="replace"))]
    assert len(words) >= 8
    return words


def test_no_canary_is_in_a_bundle(make_playground, tmp_path, request):
    service = PushService(tmp_path)
    request.addfinalizer(service.close)
    run("wardpostctl", "keygen", "push", tmp_path / "push.key", check=0)
    site = make_playground("--bridge", start=False)
    site.configure("gateway-1", service.settings(contact=f"mailto:{TOKEN}@ward.example"))
    route = {"name": "pager", "url": f"http://127.0.0.1:9/{TOKEN}?to={{to}}&text={{text}}",
             "headers": f"X-Key: {TOKEN}", "method": "GET"}
    Bridge(site).configure(ring={"caller_id": EXTENSION, "allow": f"4XXX, +44{MOBILE}", "routes": [route]})
    with open(site.dir / "router-1/router.yaml", "a") as file:
        file.write(f"# The password is {TOKEN}.\n")
    site.up()
    alice = enrol(site, tmp_path / "alice", "alice")
    request.addfinalizer(alice.stop)
    alice.online()

    canaries = [PATIENT, TOKEN, MOBILE, f'"{EXTENSION}"', f"Call {EXTENSION}",
                *secrets_of(site, tmp_path / "push.key"), *push_plant(site, service, alice),
                *messages_plant(site, alice)]
    numbers_plant(site, alice, tmp_path)
    feed_plant(site, tmp_path)
    with open(site.dir / "gateway-1/log", "a") as log:  # Another release may log anything.
        log.write(f'2026-01-02T03:04:05.678Z level=warn program=gateway-1 event=other to=0{MOBILE} '
                  f'reason="{PATIENT}" token={TOKEN}\n')

    sections, missing = collect(site, tmp_path / "bundle.txt")
    text = (tmp_path / "bundle.txt").read_text()
    assert [canary for canary in canaries if canary.lower() in text.lower()] == []

    assert missing == {}
    for part, expected in [
            ("software versions", run("wardpost-router", "--version").stdout),
            ("router-1 status", "ready: true"),
            ("router-1 view of the cluster", "from the integration lab"),
            ("router-1 view of the cluster", "the last was to [withheld] (unknown-recipient)"),
            ("cluster policies", "ring_after_s: 0"),
            ("router-1 settings", "disk_reserve_bytes: 671088640"),
            ("router-1 metrics", "wardpost_up 1"),
            ("router-1 log", 'method=POST path="/v1/users/alice/profile" status=200'),
            ("router-1 log", "sender=lab to=[withheld]"),
            ("router-1 log", " withheld]\n"),
            ("gateway-1 settings", "contact: [withheld]"),
            ("gateway-1 log", "event=push_failed service=[withheld] status=403 reason=[withheld]"),
            ("gateway-1 log", "event=other to=[withheld] reason=[withheld] token=[withheld]"),
            ("bridge-1 settings", 'name: "pager", url: [withheld]'),
            ("bridge-1 log", "event=page_accepted sender=hospital id=[withheld] lane="),
            ("bridge-1 log", "event=message_refused sender=hospital"),
            ("bridge-1 log", "event=ring_simulated address=bob by=text says=[withheld]")]:
        assert expected in sections[part]


def test_a_broken_cluster_still_gives_a_bundle(make_playground, tmp_path):
    site = make_playground("--routers", "3")
    site.kill("router-2")
    site.kill("router-3")
    wait_until(lambda: any(row["alarm"] == "no-leader" for row in polls.alarms(site)), 30, "the alarm")
    (site.dir / "router-2/router.yaml").write_text(f"node: router-2\n{TOKEN}: [\n")
    (site.dir / "router-3/log").unlink()
    sections, missing = collect(site, tmp_path / "minority.txt")
    assert '"alarm": "no-leader"' in sections["router-1 view of the cluster"]
    assert "stat_deadline_s: 120" in sections["cluster policies"]
    assert "event=started" in sections["router-2 log"]
    assert missing["router-2 status"] == missing["router-3 status"] == "it is not running"
    assert missing["router-2 settings"].endswith("router.yaml:2: unknown key [withheld]")
    assert missing["router-3 log"].endswith("No such file or directory")
    assert TOKEN not in str(sections)

    site.kill("router-1")
    done = site.ctl("support-bundle", cwd=tmp_path)
    path, = tmp_path.glob("wardpost-support-*.txt")
    assert f"Wrote {path.name}\n" in done.stdout and "  router-1 status: it is not running\n" in done.stdout
    assert "event=router_down" in sections_of(path.read_text())["gateway-1 log"]


def test_ssh_adds_the_status_of_a_router(shared, tmp_path):
    with (tempfile.TemporaryDirectory(dir="/tmp") as folder,
          contextlib.closing(Network(Path(folder), [shared.dir / "router-1/admin.sock"])) as network):
        run("wardpostctl", "support-bundle", "--ssh", "r1", "--out", tmp_path / "bundle.txt", check=0,
            env=network.environment, cwd=folder)
    sections = sections_of((tmp_path / "bundle.txt").read_text())
    assert 'asked: "router-1"' in sections["remote router view of the cluster"]
    assert "late_device: " in sections["cluster policies"]


def test_a_log_gives_its_newest_lines_of_the_period(tmp_path):
    def lines(*words):
        path = tmp_path / f"bundle{len(words)}.txt"
        run("wardpostctl", "support-bundle", "--dir", tmp_path, "--out", path, *words, check=0)
        return sections_of(path.read_text())["bridge-1 log"].strip().splitlines()

    log = [f"2026-01-0{1 + number // 3000}T03:04:05.678Z level=info program=b event=e count={number}"
           for number in range(9000)]
    (tmp_path / "bridge-1").mkdir()
    (tmp_path / "bridge-1/log").write_bytes("\n".join(log).encode() + b"\n" + b"\xff\0" * 100000)
    assert lines() == [*log[-4999:], "[1 line withheld]"]
    assert lines("--since", "2026-01-02", "--until", "2026-01-02") == log[3000:6000]


def test_the_file_is_private_and_replaces_nothing(tmp_path):
    def write(name, check, **options):
        run("wardpostctl", "support-bundle", "--dir", tmp_path, "--out", tmp_path / name, check=check,
            **options)

    for umask in 0, 0o777:
        write(f"{umask}.txt", 0, umask=umask)
        assert (tmp_path / f"{umask}.txt").stat().st_mode & 0o7777 == 0o600
    (tmp_path / "kept").write_text("kept")
    (tmp_path / "link").symlink_to("kept")
    (tmp_path / "dangling").symlink_to("absent")
    for name in "kept", "link", "dangling":
        write(name, REFUSED)
    write("absent/bundle.txt", IO)
    run("wardpostctl", "support-bundle", "--dir", tmp_path / "absent", check=NOT_FOUND, cwd=tmp_path)
    assert (tmp_path / "kept").read_text() == "kept"
    assert sorted(os.listdir(tmp_path)) == ["0.txt", "511.txt", "dangling", "kept", "link"]


@pytest.fixture
def machine():
    """A machine with a real journal, although without systemd."""
    need_program("journalctl")
    with make_site([BIN, "/usr/local/bin"]) as site:
        host = site.hosts["admin"]
        host.run("rm -rf /etc/wardpost /etc/machine-id /var/log/journal; "
                 "mkdir -p /etc/wardpost /opt/wardpost /sys/fs/cgroup; "
                 "echo 00c0ffee00c0ffee00c0ffee00c0ffee >/etc/machine-id; "
                 "unshare --cgroup mount -t cgroup2 -o ro none /sys/fs/cgroup")  # journald looks there.
        host.start("journald", "/usr/lib/systemd/systemd-journald")
        wait_until(lambda: "Journal started" in host.run("journalctl", None).stdout, 30, "journald")
        yield host


def journal_add(host, unit, identifier, message):
    """journalctl --unit also selects what root has logged about a unit."""
    entry = f"OBJECT_SYSTEMD_UNIT={unit}.service\nSYSLOG_IDENTIFIER={identifier}\nMESSAGE={message}"
    host.run(f"echo {shlex.quote(entry)} | logger --journald")
    wait_until(lambda: message in host.run(f"journalctl -a -u {unit}", None).stdout, 30, "the entry")


def test_a_gateway_that_does_not_start_on_an_installed_machine(machine):
    (machine.root / "opt/wardpost/VERSION").write_text("9.8.7\n")
    (machine.root / "etc/wardpost/gateway.yaml").write_text(f"node: g\nlimits:\n  window: {TOKEN}\n")
    refusal = machine.run("wardpost-gateway --config /etc/wardpost/gateway.yaml", 78).stderr.strip()
    assert TOKEN in refusal
    ended = "wardpost-gateway.service: Main process exited, code=exited, status=78/CONFIG"
    journal_add(machine, "wardpost-gateway", "wardpost-gateway", refusal)
    journal_add(machine, "wardpost-gateway", "systemd", ended)
    journal_add(machine, "wardpost-directory", "wardpostctl", f"skipped {PATIENT}")
    journal_add(machine, "ssh", "systemd", "Started ssh.service")

    printed = machine.run("wardpostctl support-bundle --since 1h --out bundle.txt").stdout
    text = (machine.home / "bundle.txt").read_text()
    sections = sections_of(text)
    assert not re.search(f"{TOKEN}|{PATIENT}|ssh.service", text)
    assert "/opt/wardpost/VERSION:\n9.8.7\n" in sections["software versions"]
    first, second = sections["gateway log"].strip().splitlines()
    assert first.endswith('Z /etc/wardpost/gateway.yaml:3: "window" must be a number from 1 to 1024, '
                          "not [withheld]")
    assert second.endswith(f"Z systemd: {ended}")
    assert sections["other services log"].strip() == "[1 line withheld]"
    assert "  gateway settings: /etc/wardpost/gateway.yaml:3: " in printed
    assert "  cluster status: this machine has no router" in printed

    machine.run("chmod 600 /etc/wardpost/gateway.yaml; install -d -o nobody /run/own")
    answer = json.loads(machine.run("env -C /run/own setpriv --reuid nobody --regid nogroup --clear-groups "
                                    "wardpostctl support-bundle --json").stdout)
    missing = {row["part"]: row["reason"] for row in answer["missing"]}
    assert "systemd-journal" in missing["gateway log"]
    assert missing["gateway settings"].endswith('"/etc/wardpost/gateway.yaml": Permission denied')


def test_a_router_on_an_installed_machine(machine):
    machine.run("wardpostctl playground up --dir site --no-start; cp site/router-1/router.yaml /etc/wardpost")
    machine.start("router", "wardpost-router --config /etc/wardpost/router.yaml")
    wait_until(lambda: machine.run("wardpostctl status --dir site", None).returncode == 0, 60, "the router")
    journal_add(machine, "wardpost-router", "wardpost-router",
                (machine.folder / "router.log").read_text().splitlines()[0])
    machine.run("wardpostctl support-bundle --out bundle.txt")
    sections = sections_of((machine.home / "bundle.txt").read_text())
    assert 'asked: "router-1"' in sections["router view of the cluster"]
    assert 'node: "router-1"' in sections["router settings"]
    assert "wardpost_up " in sections["router metrics"]
    assert " program=router-1 event=" in sections["router log"]
