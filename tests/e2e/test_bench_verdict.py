"""The verdict of wardpost-bench: messages that fail, thresholds, and the choice of a cluster."""
import contextlib
import json
import re
import subprocess

import pytest

from conftest import BIN, SLOW, run, wait_until

pytestmark = pytest.mark.full
USAGE, UNAVAILABLE, CANNOT_WRITE, THRESHOLD = 64, 69, 74, 99
SMALL = ["--users", "2", "--senders", "1", "--rate", "20", "--warmup", "1"]


@contextlib.contextmanager
def measuring(folder, *words):
    """Yields a run of `online` that has begun to measure. It prints JSON, and ends only by a signal."""
    log = folder / "log"
    words = [BIN / "wardpost-bench", "online", *SMALL, "--seconds", "100", "--json", "-", *words]
    with log.open("w") as errors, subprocess.Popen(words, stdout=subprocess.PIPE, stderr=errors) as process:
        try:
            wait_until(lambda: re.search(r"([2-9]|\d\d) s  accepted", log.read_text()), 30, "the load")
            yield process
        finally:
            process.kill()


def ended(process):
    process.terminate()
    return json.loads(process.communicate(timeout=90 * SLOW)[0])


@pytest.mark.parametrize("more, status", [((), 0), (("--require", "failed:count==0"), UNAVAILABLE)])
def test_a_run_that_a_signal_ends_is_incomplete(tmp_path, more, status):
    with measuring(tmp_path, "--null", *more) as process:
        result = ended(process)
    assert (result["verdict"]["result"], process.returncode) == ("incomplete", status) and result["cut_short"]


def test_a_checked_run_fails_if_every_message_is_refused(playground, tmp_path):
    playground.ctl("policy", "set", "body_bytes_max", 100)
    table = run("wardpost-bench", "online", "--playground", playground.dir, *SMALL, "--seconds", 1,
                "--history", tmp_path / "history", "--json", tmp_path / "out", check=UNAVAILABLE).stdout
    assert table.endswith("FAILED: no message was accepted\n") and "every promise" not in table
    assert "20 of 20: 20 refused" in table
    result = json.loads((tmp_path / "out").read_text())
    assert result["messages"]["reasons"] == {"body-too-large": 20} and result["verdict"]["result"] == "failed"
    run("wardpost-check", tmp_path / "history", check=UNAVAILABLE)


def test_messages_that_cannot_be_sent_are_counted_from_when_they_were_due(playground, tmp_path):
    """The only gateway is away until the measured time is over."""
    log = tmp_path / "log"
    words = [BIN / "wardpost-bench", "online", "--playground", playground.dir, *SMALL, "--seconds", "100",
             "--history", tmp_path / "history", "--require", "failed:count==0", "--json", "-"]

    def seconds():
        return log.read_text().count(" s  accepted")

    with log.open("w") as errors, subprocess.Popen(words, stdout=subprocess.PIPE, stderr=errors) as process:
        try:
            wait_until(lambda: playground.metric("router-1", "wardpost_router_accepted_total") > 25, 30,
                       "the measured time")
            playground.kill("gateway-1")
            killed = seconds()
            wait_until(lambda: seconds() > killed + 2, 30, "two seconds without a gateway")
        finally:
            process.terminate()
        playground.start("gateway-1")
        result = json.loads(process.communicate(timeout=90 * SLOW)[0])
    messages, check = result["messages"], result["check"]
    assert process.returncode == UNAVAILABLE and check["clean"]
    assert not result["verdict"]["thresholds"][0]["met"]
    assert messages["failed"] >= messages["unsent"] == check["unsent"] >= 20
    assert abs(messages["due"] - 20 * result["seconds"]) <= 1 and check["unavailable_ms_max"] >= 1000
    from_file = json.loads(run("wardpost-check", "--json", tmp_path / "history", check=0).stdout)
    assert all(from_file[key] == value for key, value in check.items())


def test_messages_behind_a_gateway_that_hangs_are_late_and_not_lost(make_playground, tmp_path):
    """Devices take the gateways in turn, so the second gateway has one recipient and no sender."""
    playground = make_playground("--gateways", "2")
    with measuring(tmp_path, "--playground", playground.dir, "--check") as process:
        playground.kill("gateway-2", "STOP")
        try:
            enough = playground.metric("router-1", "wardpost_router_accepted_total") + 30
            wait_until(lambda: playground.metric("router-1", "wardpost_router_accepted_total") > enough,
                       30, "messages for both recipients")
            result = ended(process)
        finally:
            playground.kill("gateway-2", "CONT")
    assert result["check"]["clean"] and result["messages"]["failed"] == 0 and result["reconnects"] > 0


def test_a_run_starts_while_one_gateway_is_left(make_playground):
    playground = make_playground("--gateways", "2")
    words = ["wardpost-bench", "online", "--playground", playground.dir, *SMALL, "--seconds", 1,
             "--persons", "recipients", "--require", "failed:count==0"]
    addresses = [playground.node(name)["mqtt"] for name in ("gateway-1", "gateway-2")]
    playground.kill("gateway-1")
    assert addresses[0] in run(*words, check=0).stderr
    playground.kill("gateway-2")
    told = run(*words, check=UNAVAILABLE).stderr
    assert all(address in told for address in addresses)


@pytest.mark.parametrize("option", ["--json", "--hgrm", "--history"])
def test_output_files_are_emptied_before_the_run(tmp_path, option):
    """The cluster does not exist, so no run can start."""
    words = ["wardpost-bench", "online", "--cluster", "missing", option]
    (tmp_path / "out").write_text("passed")
    run(*words, "out", cwd=tmp_path, check=UNAVAILABLE)
    assert (tmp_path / "out").read_text() == ""
    assert "missing/out" in run(*words, "missing/out", cwd=tmp_path, check=CANNOT_WRITE).stderr


def test_thresholds_decide_the_exit_status():
    done = run("wardpost-bench", "online", "--null", *SMALL, "--seconds", 1, "--json", "-",
               "--require", "delivered:count==20", "--require", "end_to_end:p(99)<0", check=THRESHOLD)
    verdict = json.loads(done.stdout)["verdict"]
    assert [row["met"] for row in verdict["thresholds"]] == [True, False]
    assert verdict["exit_code"] == THRESHOLD and "end_to_end:p(99)<0 was not met" in done.stderr


@pytest.mark.parametrize("scenario, threshold, advice", [
    ("online", "ack:p99<200", "p(N)"), ("accept", "end_to_end:max<5", "use ack"),
    ("online", "no_service:max<5", "--check"), ("online", "stat:max<5", "hospital"),
    ("drain", "ack:max<5", "use end_to_end"), ("connect", "failed:count==0", "sends no messages")])
def test_a_bad_threshold_is_refused_before_the_run(scenario, threshold, advice):
    done = run("wardpost-bench", scenario, "--playground", "missing", "--require", threshold, check=USAGE)
    assert advice in done.stderr


def test_a_cluster_that_was_only_found_is_never_saturated(tmp_path):
    """The directory has no CA, so no run gets as far as a connection."""
    def told(*words, status):
        return run("wardpost-bench", *words, cwd=tmp_path, check=status).stderr

    hosts = tmp_path / "wardpost-cluster/hosts.json"
    hosts.parent.mkdir()
    hosts.write_text(json.dumps({"all": {"vars": {"wardpost_site": {"ssh": "127.0.0.1"}}}}))
    for words in (["online"], ["drain"], ["mixed", "--rate", 5], ["hospital", "--window", 5],
                  ["fanout", "--rate", "max"]):
        assert '--cluster "ssh://127.0.0.1"' in told(*words, status=USAGE)
    for words in (["online", "--rate", 5], ["hospital"], ["clean", "bench-0"]):
        assert "wardpost-ca" in told(*words, status=UNAVAILABLE)
    hosts.write_text("{}")
    assert "cluster init again" in told("hospital", status=UNAVAILABLE)
    (tmp_path / "playground").mkdir()
    assert "not the real cluster" in told("online", status=UNAVAILABLE)
