"""Routers compare what their replicas write, warn of a difference, and keep serving."""
import re
import shutil

import pytest

from conftest import BIN, BUILD, wait_until
from rawmqtt import Device

DIVERGING = BUILD / "tests/wardpost-router-diverging"  # It obeys WP_BUG.
ROUTERS = ["router-1", "router-2", "router-3"]


def total(playground, what):
    return sum(playground.metric(router, f"wardpost_router_digests_{what}_total") for router in ROUTERS)


@pytest.mark.full
def test_a_router_that_diverges_is_named_and_can_be_rebuilt(make_playground):
    playground = make_playground("--routers", "3", start=False)
    programs = playground.dir / "programs"
    programs.mkdir()
    for name in "wardpostctl", "wardpost-gateway":
        shutil.copy(BIN / name, programs)
    shutil.copy(DIVERGING, programs / "wardpost-router")
    playground.control = programs / "wardpostctl"
    playground.up("--routers", "3")
    logins = [playground.add_person(user) for user in ("ann", "bob")]

    def devices_connect():
        """Each connection rewrites the device's record."""
        for login in logins:
            with Device(playground.endpoint(), *login) as device:
                assert device.publish("ann", "page").code == 0

    def compare_more():
        before = total(playground, "compared")
        wait_until(lambda: devices_connect() or total(playground, "compared") > before + 8, 30, "comparisons")

    compare_more()
    assert total(playground, "differed") == 0

    # After a clean stop, the router loads the devices from its store, and the seeded bug changes them.
    playground.restart("router-3", "--env", "WP_BUG=ACTIVITY_TIME_ROUNDED", signal="TERM")
    playground.await_ready()
    wait_until(lambda: devices_connect() or total(playground, "differed"), 30, "a difference")
    wait_until(lambda: "search the log for replicas_differ" in playground.ctl("cluster", "status").stdout, 30,
               "the warning")
    pairs = [{router, peer} for router in ROUTERS
             for peer in re.findall(r"event=replicas_differ shard=\d+ peer=(\S+)", playground.log(router))]
    assert pairs
    assert all("router-3" in pair for pair in pairs)

    # The manual's repair.
    playground.kill("router-3", "TERM")
    (playground.dir / "router-3/data").rename(playground.dir / "router-3/data.diverged")
    playground.start("router-3")
    playground.ctl("cluster", "await-safe", "--timeout", "60", timeout_s=90)
    differed = total(playground, "differed")
    compare_more()
    assert total(playground, "differed") == differed
