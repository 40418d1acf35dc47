"""What an operator without Prometheus learns of pages that go wrong, and how a flood of them is closed."""
import json
import re
import time

import pytest

from conftest import wait_until
from rawmqtt import PUBACK, Device
from sealing import enrol_on_the_wire

ROUTERS = ("router-1", "router-2", "router-3")
REFUSED, NOT_FOUND = 65, 66
FLOOD = 1100  # More than one search returns.


def logged(cluster, event):
    """The level and fields of each such line, of all routers."""
    lines = [line for router in ROUTERS for line in cluster.log(router).splitlines()]
    return [dict(re.findall(r"(\w+)=(\S+)", line)) for line in lines if f" event={event} " in line]


def total(cluster, metric):
    return sum(cluster.metric(router, f"wardpost_router_{metric}") for router in ROUTERS)


def send(device, topic):
    answer = device.publish(None, "CANARY potassium 6.8", topic=f"wp/v1/{topic}")
    return answer.user("wp-id")


def overdue(cluster, *filters):
    return [row["id"] for row in cluster.ctl_json("message", "close", "--dry-run", *filters)["messages"]]


@pytest.mark.full
def test_lost_pages_are_logged_once_and_a_flood_is_bounded_and_closed(make_playground):
    cluster = make_playground("--routers", "3", "--shards", "4")
    for shard in range(1, 5):  # The leaders then stay, and are not on the router that is asked first.
        wait_until(lambda: cluster.ctl("shard", "transfer", shard, "router-2", check=None).returncode == 0,
                   30, "the transfer")
    lab, pump = cluster.add_person("lab"), cluster.add_person("pump")
    enrol_on_the_wire(cluster, "sam")
    for words in ("team add ward", "team senders ward anyone", "role add cardio", "role add switchboard",
                  "role assign switchboard sam --until 1h", "policy set default_cover %switchboard",
                  f"policy set stat_per_minute_max {2 * FLOOD}"):
        cluster.ctl(*words.split())
    cluster.admin("POST", "/v1/users/sam/devices/phone/lock", {})

    # Nobody asks for the status, and no page has been sent.
    line, *_ = wait_until(lambda: logged(cluster, "last_resort_lost"), 30, "the loss of the last resort")
    assert (line["level"], line["default_cover"]) == ("error", "%switchboard")
    wait_until(lambda: total(cluster, "last_resort_lost") == 1)

    began = time.monotonic()
    with Device(cluster.endpoint(), *lab) as device:
        first, second = send(device, "team/ward/stat"), send(device, "role/cardio/stat")
        send(device, "role/cardio/urgent")
    wait_until(lambda: len(logged(cluster, "last_resort_unreached")) == 2, 30, "the end of both chains")
    for event, level in ("stat_overdue", "warn"), ("last_resort_unreached", "error"):
        found = [(row["id"], row["level"], row["sender"], row["to"]) for row in logged(cluster, event)]
        assert sorted(found) == sorted([(first, level, "lab", "#ward"), (second, level, "lab", "%cardio")])
    (line,) = wait_until(lambda: logged(cluster, "page_returned"), 30, "the end of the urgent page")
    assert (line["level"], line["to"]) == ("warn", "%cardio")
    assert (total(cluster, "last_resort_unreached_total"), total(cluster, "pages_returned_total")) == (2, 1)

    cluster.ctl("device", "unlock", "sam/phone")
    with Device(cluster.endpoint(), *pump) as device:
        for _ in range(FLOOD // 20):
            for _ in range(20):
                device.submit(None, "CANARY occlusion", topic="wp/v1/team/ward/stat")
            assert [device.wait(PUBACK).code for _ in range(20)] == [0] * 20
    wait_until(lambda: total(cluster, "stat_deadlines_missed_total") == FLOOD + 2, 60, "the flood is overdue")
    # The limit is for each minute, and a slow machine may need more than one.
    assert len(logged(cluster, "stat_overdue")) <= 22 * (1 + (time.monotonic() - began) // 60)
    wait_until(lambda: FLOOD < total(cluster, "trace_records_open") <= total(cluster, "trace_records"))
    wait_until(lambda: total(cluster, "last_resort_lost") == 0)
    # Only a change of the meta group's leader makes a second router log it.
    reporters = [row["program"] for row in logged(cluster, "last_resort_lost")]
    assert len(reporters) == len(set(reporters)) <= 1 + len(logged(cluster, "leadership_handed_over shard=0"))

    # Filters close nothing until their number is confirmed.
    assert overdue(cluster, "--to", "%cardio") == [second]
    assert overdue(cluster, "--until", "1h") == []
    assert overdue(cluster, "--until", time.strftime("%F", time.gmtime(time.time() - 3600))) == []
    close = ("message", "close", "--reason", "interface test")
    for count in (), ("--count", FLOOD - 1):
        assert f"--count {FLOOD}" in cluster.ctl(*close, "--sender", "pump", *count, check=REFUSED).stderr
    assert "no open STAT" in cluster.ctl(*close, "--sender", "pmup", "--count", FLOOD, check=REFUSED).stderr
    assert cluster.ctl_json(*close, "--sender", "pump", "--count", FLOOD)["closed"] == FLOOD
    wait_until(lambda: total(cluster, "trace_records_open") < FLOOD < total(cluster, "trace_records_max"))
    assert sorted(overdue(cluster)) == sorted([first, second])

    # A stop writes the number of omitted lines, and the next leader says what is still overdue.
    cluster.kill("router-2", "TERM")
    lines = logged(cluster, "stat_overdue")
    assert sum(int(row.get("omitted", 1)) for row in lines) == FLOOD + 2
    assert {row["program"] for row in lines} == {"router-2"}
    wait_until(lambda: logged(cluster, "stat_still_overdue"), 30, "the new leader's line")
    wait_until(lambda: cluster.ctl("message", "list", check=None).returncode == 0, 30, "every shard answers")

    unknown = "019b6200-5c1e-7a40-8f21-3c9d0e7b1a55"
    assert "nothing was closed" in cluster.ctl(*close, first, unknown, check=NOT_FOUND).stderr
    assert "Closed 2 of 2" in cluster.ctl(*close, first, second).stdout
    assert overdue(cluster) == []
    audited = json.dumps(cluster.ctl_json("audit", "search", "--action", "message.close", "--object", second))
    assert f"{second} reason=interface test" in audited
    assert not any("CANARY" in cluster.log(router) for router in ROUTERS)
