"""Many persons with an enrolled device each, as fast as the cluster takes them: no wardpostctl, no agents, and keys made here.

By itself: how long a message to a team of so many members takes, its sender being one, in a playground of its own.
    /usr/bin/python3 tests/e2e/crowd.py 1000 5000
"""
import argparse
import base64
import concurrent.futures
import json
import os
import pathlib
import tempfile
import time
import types

from conftest import Playground, wait_until
from enrolled import Way, enrol
from rawdevice import LEVEL, Enrolled, Fixed, ask, base64url, now_ms, pack, sign_pair, signed, unpack
from site_settings import site_up


def _bytes(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def granted(playground, issuer, user):
    """A device that has a link from `issuer`, the content of an issuer.key, and has not used it."""
    cluster, now = int(issuer["cluster"], 16), now_ms()
    public, secret = sign_pair()
    grant = pack((1, 1), (2, Fixed(cluster)), (3, user), (4, public), (5, now), (6, now + 600_000))
    playground.admin("POST", f"/v1/users/{user}/grants", {
        "issuer": issuer["certificate"], "grant": base64url(signed(_bytes(issuer["secret"]), "wardpost/grant/v1", grant)),
        "key": base64url(public), "expires": now + 600_000})
    link = types.SimpleNamespace(cluster=cluster, user=user, grant=(public, secret), root=_bytes(issuer["root"]))
    return Enrolled(link, "phone", playground.endpoint())


def _enrol(playground, issuer, user):
    device = granted(playground, issuer, user)
    prekey = pack((1, 1), (2, device.agree_public), (3, now_ms()), (4, 1), (5, 1), (6, 1), (7, 1), (8, LEVEL), (9, "0.7.0"))
    with device.connect(device.enrolment()) as connection:
        assert connection.connack.code == 0, connection.connack.user("wp-error")
        _, answer = ask(connection, "prekeys", pack((1, signed(device.sign_secret, "wardpost/prekey/v1", prekey)),
                                                    (2, pack((1, 1), (2, device.agree_public)))))
        assert unpack(answer.payload)[1] == [1], answer.user("wp-error")
        connection.subscribe()
    return user, device


def crowd(playground, users, at_once=8):
    """{user: its device, not connected}."""
    issuer = json.loads((playground.dir / "authority" / "issuer.key").read_text())
    users = list(users)
    for i in range(0, len(users), 500):
        playground.provision({user: [] for user in users[i:i + 500]})
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        return dict(pool.map(lambda user: _enrol(playground, issuer, user), users))


def team_of(playground, name, members):
    playground.ctl("team", "add", name)
    members = list(members)
    for i in range(0, len(members), 500):
        playground.ctl("team", "member", "add", name, *members[i:i + 500])


class _Meter(Way):
    """A way to a gateway that counts what goes up."""

    up = 0

    def carry(self, pair, source, sink):
        try:
            while data := source.recv(1 << 20):
                self.up += len(data) if source is pair[0] else 0
                sink.sendall(data)
        except OSError:
            pass
        self.end(pair)


def _measure(folder, count):
    """One line for each of four messages: the first one meets all devices."""
    playground = site_up(Playground(folder / "cluster"))
    try:
        users = [f"m{i:04}" for i in range(count - 1)]
        crowd(playground, users)
        ann = enrol(playground, folder / "ann", "ann")
        team_of(playground, "all", ["ann", *users])
        ann.stop()
        meter = _Meter(playground.endpoint())
        meter.redirect(ann.home)
        ann.start()
        ann.online()

        def used():
            fields = pathlib.Path(f"/proc/{ann.process.pid}/stat").read_text().split()
            log = sum(playground.metric(f"router-{i}", "wardpost_router_log_bytes_total") for i in (1, 2, 3))
            return time.monotonic(), (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK"), meter.up, log

        for i in range(4):
            before = used()
            ann.send("#all", f"message {i}")
            wait_until(lambda i=i: ann.states("#all")[i] != "waiting", 300, "the message to leave")
            seconds, processor, up, log = (now - then for now, then in zip(used(), before))
            print(f"{count} members, message {i + 1}: {seconds:.2f} s, {processor:.2f} s of them processor time of the sender, "
                  f"{up / 1e6:.2f} MB sent, {log / 3e6:.2f} MB written to the log of each router", flush=True)
            time.sleep(3)  # its receipts
        ann.stop()
        meter.close()
    finally:
        playground.down()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("members", type=int, nargs="*", default=[1000, 5000], help="sizes of the team (default 1000 5000)")
    for members in parser.parse_args().members:
        with tempfile.TemporaryDirectory(dir="/var/tmp") as path:
            _measure(pathlib.Path(path), members)
