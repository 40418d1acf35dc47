"""What the HTML report of wardpost-bench shows, as rendered by Chromium."""
import html
import json
import re
import shlex
import subprocess

import pytest

from conftest import BIN, SLOW, need_program, run, wait_until

pytestmark = pytest.mark.full


def rendered(folder, **results):
    """The HTML of the page's main element after its script has run."""
    for name, result in results.items():
        (folder / name).write_text(json.dumps(result))
    run("wardpost-bench", "report", *results, "-o", "page.html", cwd=folder, check=0)
    page = run(need_program("chromium"), "--headless", "--no-sandbox", "--disable-dev-shm-usage",
               "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND", "--dump-dom",
               f"--user-data-dir={folder}/profile", (folder / "page.html").as_uri(), check=0).stdout
    return re.search("<main>(.*)</main>", page, re.DOTALL)[1]


def test_a_run_with_a_fault(playground, tmp_path):
    def serves_again():
        router = playground.status()["router-1"]
        return (router["state"] == "ready" and router["pid"] != first
                and playground.metric("router-1", "wardpost_router_accepted_total") > 600)

    first = playground.pid("router-1")
    words = ["online", "--playground", str(playground.dir), "--users", "5", "--rate", "200", "--warmup", "1",
             "--seconds", "120", "--fault", "kill-leader@2s", "--fault", "kill-all@119s", "--json", "a <b>",
             "--require", "failed:rate<=1"]
    with subprocess.Popen([BIN / "wardpost-bench", *words], cwd=tmp_path) as process:
        try:
            wait_until(serves_again, 25, "the restart")
        finally:
            process.terminate()
        assert process.wait(60 * SLOW) == 69  # The run has a threshold, and was cut short.
    result = json.loads((tmp_path / "a <b>").read_text())
    router, gateway, _ = result["processes"]
    assert (router["restarts"], gateway["restarts"], router["pid"]) == (1, 0, playground.pid("router-1"))
    assert router["cpu_percent"] > 0 and router["rss_bytes"] > 0

    later = ("setup", "check", "faults", "verdict", "messages")
    released = {key: value for key, value in result.items() if key not in later}
    released |= {"refused": 0, "unanswered": 0, "undelivered": 0}
    good = result | {"verdict": result["verdict"] | {"result": "passed"}}
    missed = result | {
        "verdict": {"result": "stopped", "text": "real pages <suffer>", "thresholds": [
            {"threshold": "stat:max<5", "value": None, "unit": "ms", "met": False}]},
        "messages": result["messages"] | {"unsent": 1234},
        "alarms": [{"alarm": "no-leader", "text": "shard 3", "before": False}], "faults": []}
    page = rendered(tmp_path, good=good, released=released, missed=missed,
                    empty=released | {"check": result["check"] | {"accepted": 0}},
                    lossy=released | {"check": result["check"] | {"clean": False, "lost": 3}},
                    cut=released | {"check": result["check"] | {"clean": False, "complete": False}})
    assert re.findall(r'<td><span class="\w+">(\w+)', page)[:6] == [
        "passed", "measured", "stopped", "failed", "failed", "incomplete"]
    for text in ("real pages &lt;suffer&gt;", "1,234 could not be sent", "(during the run): shard 3",
                 "no data", ">not met<", ">met<", "no message was accepted"):
        assert text in page
    assert "3 lost" in page and "playground, 1 router, 2 reactors, 8 shards" in page
    assert shlex.split(html.unescape(re.search("<code>([^<]*)", page)[1])) == ["wardpost-bench", *words]
    assert re.findall(r'<g class="fault"><title>good: (\S+)', page) == ["kill-leader"] * 3
    assert "the run ended first" in page and "NaN" not in page and "undefined" not in page


def test_a_password_cannot_become_part_of_the_command():
    done = run("wardpost-bench", "online", "--target", "mqtt://kim:sesame@127.0.0.1:1", check=64)
    assert "--login" in done.stderr and "sesame" not in done.stderr
