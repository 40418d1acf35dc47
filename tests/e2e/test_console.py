"""Whom the server of `wardpostctl console` serves. client/web/test/console.test.mjs tests its pages."""
import contextlib
import grp
import http.client
import json
import os
import pathlib
import pwd
import re
import shutil
import subprocess
import tempfile

import pytest

from conftest import BIN, SLOW, AdminConnection, run, wait_until
from rawdevice import Enrolled, Link


class Console:
    def __init__(self, address, token):
        self.address, self.token, self.session = address, token, None

    def request(self, path, secret=None, body="", method="POST", **headers):
        if secret:
            headers["Authorization"] = f"Bearer {secret}"
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=60 * SLOW)) as connection:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def sign_in(self):
        status, self.session = self.request("/api/session", self.token)
        assert status == 200
        return self

    def run(self, verb, *words, options=()):
        """Returns the verb's result, or the HTTP status of a refusal."""
        body = json.dumps({"verb": verb, "words": words, "options": options})
        status, text = self.request("/api/run", self.session, body)
        return json.loads(text) if status == 200 else status


@pytest.fixture
def prefix():
    """An installation that every user can read, with a stand-in for the page."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        folder = pathlib.Path(name)
        (folder / "share/wardpost/console").mkdir(parents=True)
        (folder / "share/wardpost/console/index.html").write_text("page")
        (folder / "bin").mkdir()
        shutil.copy(BIN / "wardpostctl", folder / "bin")
        run("chmod", "-R", "a+rX", folder, check=0)
        yield folder


@contextlib.contextmanager
def served(prefix, *words, **options):
    command = [prefix / "bin/wardpostctl", "console", *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, **options) as process:
        try:
            link = next(line for line in process.stdout if "http://" in line)
            yield Console(*re.search(r"//(127\.0\.0\.1:\d+)/#token=(\w{48})$", link).groups())
        finally:
            process.terminate()
    assert process.returncode == 0


@pytest.fixture
def console(shared, prefix):
    with served(prefix, "--dir", shared.dir) as server:
        yield server


def test_the_token_is_required_and_works_once(console):
    for secret in None, "0" * 48, console.token[:-1]:
        for path in "/api/session", "/api/run", "/api/qr":
            assert console.request(path, secret)[0] == 401
    assert console.request("/api/run", console.token)[0] == 401
    assert console.sign_in().run("cluster status")["output"][0]["nodes"][0]["node"] == "router-1"
    assert console.request("/api/session", console.token)[0] == 401
    assert console.request("/", method="GET") == (200, "page")
    for path in "/api/run", "/../console/index.html":
        assert console.request(path, method="GET")[0] == 404


def test_other_origins_are_refused_even_with_a_secret(console):
    foreign = [{"Origin": "https://site.example"}, {"Origin": "null"}, {"Origin": "http://127.0.0.1:1"},
               {"Host": console.address.replace("127.0.0.1", "site.example")}]
    for headers in foreign:
        assert console.request("/api/session", console.token, **headers)[0] == 403
    console.sign_in()
    for headers in foreign:
        for method in "GET", "POST", "OPTIONS":
            assert console.request("/api/run", console.session, method=method, **headers)[0] == 403


def test_a_request_cannot_name_a_file_or_another_cluster(console, tmp_path):
    console.sign_in()
    assert console.run("audit export", str(tmp_path / "export")) == 400
    assert console.run("user", "list") == console.run("report", "archive") == 400
    overview = run("wardpostctl", "--help", check=0).stdout
    with_files = re.findall(r"^  ([a-z][a-z -]+) (?:[A-Z]+ )*(?:FILE|BUNDLE|INVENTORY)\b", overview, re.M)
    assert {"backup create", "role schedule", "cluster install"} <= set(with_files)
    assert [verb for verb in with_files if console.run(verb) != 400] == []
    for option in f"--dir={tmp_path}", f"--d={tmp_path}", "--name", "--yes", "--listen=x", "--replace=x", 1:
        assert console.run("user list", options=[option]) == 400
    assert console.run("user list", f"--dir={tmp_path}")["status"] == 64
    assert console.run("team member add", *["a"] * 1001) == 400
    assert console.run("user add", "é" * 5000)["status"] == 64
    for body in "", "{", "[]", '{"verb": "user list", "words": 1, "options": []}':
        assert console.request("/api/run", console.session, body)[0] == 400
    assert console.request("/api/qr", console.session, "x" * 5000)[0] == 400
    with pytest.raises(ConnectionError):
        console.request("/api/run", console.session, " " * 100_000)
    assert console.run("user list")["status"] == 0 and list(tmp_path.iterdir()) == []


def test_a_wrong_socket_is_reported_at_the_start(tmp_path):
    assert "cannot connect" in run("wardpostctl", "console", "--socket", tmp_path / "none", check=69).stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can run the console as another user")
def test_the_console_has_the_callers_role(prefix, make_playground):
    playground = make_playground(settings={"router-1": {"management.viewer_group": "nogroup"}})
    path = prefix / "admin.sock"
    playground.configure("router-1", {"management.socket": path})
    playground.restart("router-1")
    wait_until(path.exists)
    with served(prefix, "--socket", path, user="nobody", group="nogroup", extra_groups=[]) as console:
        refusal = console.sign_in().run("user add", "ann")
        assert refusal["status"] == 65 and "helpdesk" in refusal["message"]
        assert console.run("user list")["output"] == [{"users": []}]


@contextlib.contextmanager
def help_desk(prefix, socket):
    """A shared console; yields what makes a request as the web server would."""
    command = [prefix / "bin/wardpostctl", "console", "--socket", socket, "--listen", prefix / "console.sock",
               "--url", "https://Desk.example:443/"]

    def request(person, *words, path="/api/run", **headers):
        headers = {"Host": "desk.example", "Origin": "https://desk.example", "X-Remote-User": person,
                   **headers}
        body = json.dumps({"verb": words[0], "words": words[1:], "options": []}) if words else ""
        with contextlib.closing(AdminConnection(str(prefix / "console.sock"), 60 * SLOW)) as connection:
            connection.request("POST", path, body, {name: text for name, text in headers.items() if text})
            response = connection.getresponse()
            text = response.read().decode()
        return response.status if response.status != 200 else json.loads(text) if words else text

    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout.readline().startswith("Serving")
            yield request
        finally:
            process.terminate()


def test_a_help_desk_acts_in_the_name_of_whoever_is_signed_in(prefix, make_playground):
    login = pwd.getpwuid(os.getuid()).pw_name
    settings = {"management.console_group": grp.getgrgid(os.getgid()).gr_name}
    playground = make_playground(settings={"router-1": settings})
    with help_desk(prefix, playground.node("router-1")["socket"]) as request:
        assert (prefix / "console.sock").stat().st_mode & 0o777 == 0o660
        assert request("Maria", path="/api/session") == "Maria"
        assert request("Maria", "user add", "ann")["status"] == 0
        for person in None, "maria smith", "root(x)", "m" * 65:
            assert request(person) == 403
        for headers in {"Origin": None}, {"Origin": "https://site.example"}, {"Host": "site.example"}:
            assert request("maria", **headers) == 403
        records = request("maria", "audit search")["output"][0]["records"]
        assert [(row["actor"], row["of"]) for row in records] == [(f"maria({login})", "ann")]

    def wipe(person):
        environment = {**os.environ, "WARDPOST_PERSON": person}
        playground.ctl("device", "wipe", "ann/phone", "--timeout", "1", env=environment, check=None)
        return playground.admin("GET", "/v1/users/ann/devices/phone/wipe")["wiped"]

    device = Enrolled(Link(playground.ctl_json("enrol", "ann")["link"]), "phone", playground.endpoint())
    device.connect(device.enrolment()).close()
    assert [wipe("maria"), wipe("omar")] == [False, False]
    playground.configure("router-1", {"management.helpdesk_powers": "alarms, wipe"})
    playground.restart("router-1")
    assert [wipe("omar"), wipe("OMAR"), wipe("maria")] == [False, False, True]
    environment = {**os.environ, "WARDPOST_PERSON": "maria"}
    refusal = playground.ctl("device", "release", "--all", env=environment, check=65).stderr
    assert "helpdesk" in refusal


@pytest.mark.full
def test_every_router_keeps_the_help_desk_from_an_integration(prefix, make_playground):
    settings = {"management.console_group": grp.getgrgid(os.getgid()).gr_name}
    routers = ["router-1", "router-2", "router-3"]
    playground = make_playground("--routers", "3", settings=dict.fromkeys(routers, settings))
    playground.admin("POST", "/v1/provision", {"users": [{"user": "lab", "devices": ["lis"]}]})
    playground.admin("DELETE", "/v1/users/lab/devices/lis")
    device = Enrolled(Link(playground.ctl_json("enrol", "ann")["link"]), "phone", playground.endpoint())
    device.connect(device.enrolment()).close()
    for router in routers:
        with help_desk(prefix, playground.node(router)["socket"]) as request:
            refusal = request("maria", "user deactivate", "lab")
            assert refusal["status"] == 65 and "management.helpdesk_powers" in refusal["message"]
            assert request("maria", "device lock", "ann/phone")["status"] == 0
            waiting = request(router, "device wipe", "ann/phone")
            assert waiting["status"] == 75 and "management.helpdesk_powers" in waiting["message"]
        playground.restart(router)  # The next request meets a stored one.


def test_only_the_consoles_group_may_name_a_person(shared, prefix):
    with help_desk(prefix, shared.node("router-1")["socket"]) as request:
        refusal = request("maria", "user add", "never-added")
    assert refusal["status"] != 0 and "management.console_group" in refusal["message"]


@pytest.mark.parametrize("words", [["--listen", "s"], ["--url", "https://desk.example"], *(
    ["--listen", "s", "--url", url] for url in ("http://desk.example", "https://desk/a", "https://"))])
def test_a_help_desk_needs_a_socket_and_an_https_address(words, tmp_path):
    run("wardpostctl", "console", *words, cwd=tmp_path, check=64)
