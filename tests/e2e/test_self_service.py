"""The socket of `wardpostctl console --self-service`, used as the web server would.
client/web/test/sign-on.test.mjs goes through Apache and a provider."""
import contextlib
import grp
import itertools
import os
import subprocess
import tempfile
import time
import uuid
from typing import NamedTuple

import pytest

from conftest import BIN, SLOW, AdminConnection, run
from rawdevice import Enrolled, Link

SETTINGS = {"management.console_group": grp.getgrgid(os.getgid()).gr_name}


class Reply(NamedTuple):
    status: int
    text: str
    location: str | None
    ends_session: bool


class Page:
    def __init__(self, playground, socket: str) -> None:
        self.playground, self.socket, self.clock = playground, socket, itertools.count(1_800_000_000)

    def person(self, user: str) -> str:
        """Adds a user and returns the directory key."""
        key = str(uuid.uuid4())
        self.playground.ctl("user", "add", user)
        self.playground.admin("POST", f"/v1/users/{user}/directory", {"key": key})
        return key

    def ask(self, key: str | None, request: str = "GET /", at: int = 0, **headers: str | None) -> Reply:
        """Each request is a new sign-in, unless `at` names its time."""
        second = str(at or next(self.clock))
        headers = {"Host": "sign-in.example", "Origin": "https://sign-in.example", "X-Directory-Key": key,
                   "X-Auth-Time": second, "X-Token-Time": second,
                   **{name.replace("_", "-"): text for name, text in headers.items()}}
        with contextlib.closing(AdminConnection(self.socket, 60 * SLOW)) as connection:
            connection.request(*request.split(), None, {name: text for name, text in headers.items() if text})
            response = connection.getresponse()
            assert response.headers["Cache-Control"] == "no-store"
            return Reply(response.status, response.read().decode(), response.headers["Location"],
                         "Max-Age=0" in response.headers.get("Set-Cookie", ""))

    def enrol(self, reply: Reply, name: str) -> None:
        link = Link("wardpost://enrol/" + reply.location.partition("#")[2])
        device = Enrolled(link, name, self.playground.endpoint())
        device.connect(device.enrolment()).close()

    def account(self, user: str) -> dict:
        return self.playground.admin("GET", f"/v1/users/{user}/devices")

    def refusals(self, actor: str) -> list[str]:
        records = self.playground.ctl_json("audit", "search", "--actor", f"{actor}(", "--action",
                                           "sign-in refused")["records"]
        return sorted(row["object"].split("reason=")[1].split()[0] for row in records)


@contextlib.contextmanager
def serving(playground, router="router-1"):
    authority = playground.dir / "authority"
    playground.ctl("ca", "gateways", playground.node("gateway-1")["mqtts"], "--certificate",
                   playground.dir / "ca.pem", "--web", "https://ward.example", "--ca", authority)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        command = [BIN / "wardpostctl", "console", "--self-service", "--listen", f"{folder}/s", "--url",
                   "https://sign-in.example", "--socket", playground.node(router)["socket"],
                   "--ca", authority]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                assert process.stdout.readline().startswith("Serving")
                yield Page(playground, f"{folder}/s")
            finally:
                process.terminate()


@pytest.fixture
def page(make_playground):
    with serving(make_playground(settings={"router-1": SETTINGS})) as served:
        yield served


def test_a_person_manages_only_their_own_devices(page):
    ann, ben = page.person("ann"), page.person("ben")
    page.playground.admin("POST", "/v1/users/ann/profile", {"name": "<script>Ann & 'Co'"})
    listing = page.ask(ann)
    assert "&#60;script&#62;Ann &#38;" in listing.text and not listing.ends_session

    # More than the eight links that a user may have at once.
    for _ in range(10):
        added = page.ask(ann, "POST /add")
        assert added.location.startswith("https://ward.example/#") and added.ends_session
    assert page.account("ann")["links"] == 1
    page.enrol(added, "old")
    for request in "GET /replace?device=old", "GET /lock?device=old", "GET /add":
        assert page.ask(ann, request).status == 200
    for request in "POST /lock?device=old", "POST /replace?device=old", "POST /lock?device=../../ann/old":
        assert page.ask(ben, request).status == 404
    page.enrol(page.ask(ann, "POST /replace?device=old"), "new")
    assert [(row["device"], row["locked"]) for row in page.account("ann")["devices"]] == [("new", False)]

    # The lock voids a link that the thief has already fetched, and the ban outlives the device.
    page.ask(ann, "POST /add")
    assert "Device locked" in page.ask(ann, "POST /lock?device=new").text
    assert page.account("ann")["links"] == 0
    assert page.ask(ann, "POST /replace?device=new").status == 403
    page.playground.ctl("device", "remove", "ann/new")
    assert [page.ask(ann, request).status for request in ("POST /add", "GET /shift")] == [403, 403]
    second = next(page.clock)
    for _ in range(3):
        assert "lost or stolen" in page.ask(ann, at=second).text
    assert page.refusals("ann") == ["barred"] * 4
    page.playground.ctl("user", "unbar", "ann")
    assert page.ask(ann, "POST /add").status == 303


def test_refusals(page):
    ann, stranger = page.person("ann"), str(uuid.uuid4())
    for headers in ({"Origin": None}, {"Origin": "https://site.example"}, {"Host": "site.example"},
                    {"X_Auth_Time": "(null)"}, {"X_Token_Time": "1900000000"}, {"X_Forged": "1"}):
        refused = page.ask(ann, "POST /add", **headers)
        assert refused.status == 403 and refused.ends_session
    for key in None, "ann", stranger:
        assert page.ask(key, "POST /add", X_Remote_User="ann").status == 403
    assert page.ask(ann, "POST /api/run").status == 404
    shared = page.ask(ann, "GET /?shared=1")
    assert (shared.location, shared.ends_session) == ("/shift", True)
    assert page.ask(ann, "GET /shift").status == 409  # The policy shift_hours is 0.

    second = next(page.clock)
    assert [page.ask(ann, request, at=second).status for request in ("POST /sign-out", "GET /")] == [200, 403]

    page.person("twin")
    page.playground.admin("POST", "/v1/users/twin/directory", {"key": ann})
    assert "more than one" in page.ask(ann, "POST /add").text
    page.playground.admin("POST", "/v1/users/twin/directory", {"key": ""})
    page.playground.admin("POST", "/v1/users/ann/suspend", {"key": ann})
    assert "account is closed" in page.ask(ann, "POST /add").text
    assert page.account("ann")["links"] == 0
    assert page.refusals("ann") == ["forged", "left", "stale"]
    assert (page.refusals(stranger), page.refusals(ann)) == (["unknown"], ["ambiguous"])


@pytest.mark.full
def test_one_router_finds_the_users_of_every_shard(make_playground):
    playground = make_playground("--routers", "3", settings={"router-2": SETTINGS})
    playground.ctl("policy", "set", "history_hours", "72")
    playground.ctl("policy", "set", "shift_hours", "13")
    with serving(playground, "router-2") as page:
        keys = {f"user{number}": page.person(f"user{number}") for number in range(12)}
        for user, key in keys.items():
            assert f"<b>{user}</b>" in page.ask(key).text
        page.enrol(page.ask(keys["user0"], "GET /shift"), "shift-1")
        (device,) = page.account("user0")["devices"]
        assert 12 < (device["until_ms"] / 1000 - time.time()) / 3600 < 14
        listing = page.ask(keys["user0"]).text
        assert "Shared device, until" in listing and "/replace" not in listing

        playground.ctl("playground", "kill", "--node", "router-2")
        assert page.ask(keys["user0"]).status == 503


def test_it_needs_a_web_server(tmp_path):
    assert "--listen" in run("wardpostctl", "console", "--self-service", cwd=tmp_path, check=64).stderr
