"""wardpost-bench with enrolled persons, and its scenario `hospital`."""

import json
import pathlib
import struct
from typing import Any

import pytest

from conftest import Playground, run

pytestmark = pytest.mark.full
BREACH, USAGE = 1, 64


def bench(playground: Playground, words: str, status: int = 0) -> Any:
    """Runs for a second, unless `words` say otherwise, and returns the JSON result."""
    common = ["--playground", playground.dir, "--json", "-", "--warmup", 1, "--seconds", 1]
    return json.loads(run("wardpost-bench", *common, *words.split(), check=status, timeout_s=150).stdout)


def assert_all_decrypted(result: Any) -> None:
    check = result["check"]
    assert check["clean"] and check["accepted"] > 0
    assert result["persons"]["opened"] == check["delivered"] + check["again"]
    assert result["persons"]["unreadable"] == 0


def test_what_the_gateway_encrypts_is_decrypted(shared: Playground) -> None:
    result = bench(shared, "accept --persons recipients --users 10 --rate 50 --check --prefix lab")
    assert_all_decrypted(result)
    assert result["generator"]["sealing_us_per_message"] == 0


def test_a_person_reaches_a_large_team_in_several_parts(shared: Playground) -> None:
    result = bench(shared, "fanout --persons all --users 260 --senders 2 --rate 2 --check --prefix large")
    assert_all_decrypted(result)
    assert result["check"]["delivered"] == 260 * result["check"]["accepted"]
    assert not result["defer_acks"]


def test_members_can_defer_their_acknowledgements(shared: Playground) -> None:
    result = bench(shared, "fanout --persons recipients --users 5 --defer-acks --prefix defer")
    assert result["defer_acks"] and result["undelivered"] == 0 and result["persons"]["opened"] >= 5


def test_a_wrong_key_fails_the_run_and_lost_keys_are_replaced(shared: Playground) -> None:
    words = "drain --persons all --users 1 --senders 1 --messages 20 --seconds 60 --prefix keys"
    assert bench(shared, words)["persons"]["opened"] == 20

    # The record ends with the key that senders encrypt with.
    path = pathlib.Path(shared.dir) / "bench" / "keys-rp.json"
    assert path.stat().st_mode & 0o077 == 0
    saved = json.loads(path.read_text())
    path.write_text(json.dumps({name: keys[:-64] + "0" * 64 for name, keys in saved.items()}))
    persons = bench(shared, words, BREACH)["persons"]
    assert (persons["opened"], persons["unreadable"]) == (0, 20)

    path.unlink()
    assert bench(shared, words)["persons"]["opened"] == 20


def test_a_hospital_delivers_its_whole_mix(shared: Playground) -> None:
    """With 31 people, the last team has a single member. A device that is owed over 64 messages gets its own
    back, so the traffic is too light for a slow machine to cause that. The seed puts several photos and STATs
    in the middle of the measured time."""
    words = "hospital --users 31 --per-hour 2400 --seed 6 --seconds 8 --reconnect 4 --check --prefix general"
    result = bench(shared, words)
    assert_all_decrypted(result)
    hospital = result["hospital"]
    assert (result["users"], hospital["devices"]) == (31, 62) and result["setup"]["tls"]
    assert result["rate"] == pytest.approx(31 * 2400 / 3600)
    assert all(hospital["accepted"].values()) and all(hospital["lanes"].values())
    assert result["persons"]["receipts"] > 0 and result["reconnects"] > 0 and result["undelivered"] == 0
    assert result["persons"]["unused"] == 0

    costs = {process["name"]: process["cpu_us_per_message"] for process in result["processes"]}
    assert result["generator"]["cpu_us_per_message"] == costs.pop("generator") > 0
    assert result["server_cpu_us_per_message"] == pytest.approx(sum(costs.values()))
    assert hospital["cpu_us_per_message_above_idle"] <= result["server_cpu_us_per_message"]
    assert hospital["bytes_per_person"] * 31 < sum(process["rss_bytes"] for process in result["processes"])


def pressing_lanes(history: pathlib.Path) -> list[int]:
    """The lanes of the first 20 urgent or STAT messages, in the order of sending (bench/check/history.h)."""
    submit, routine = 3, 0
    records = struct.iter_unpack("<44xBB2x", history.read_bytes()[32:])
    return [lane for kind, lane in records if kind == submit and lane != routine][:20]


def test_the_seed_decides_the_mix_whoever_reconnects(shared: Playground, tmp_path: pathlib.Path) -> None:
    words = "hospital --users 20 --rate 50 --messages 200 --seconds 60 --seed 6"
    bench(shared, f"{words} --reconnect 3600 --history {tmp_path}/steady --prefix steady")
    bench(shared, f"{words} --reconnect 2 --history {tmp_path}/roaming --prefix roaming")
    lanes = pressing_lanes(tmp_path / "steady")
    assert len(set(lanes)) == 2 and pressing_lanes(tmp_path / "roaming") == lanes


@pytest.mark.parametrize(
    ("words", "complaint"),
    [
        ("online --persons some", "must be recipients or all"),
        ("online --persons all --null", "no --persons with"),
        ("online --defer-acks", "no --defer-acks"),
        ("online --per-hour 5", "no --per-hour"),
        ("online --reconnect 5", "no --reconnect"),
        ("hospital --null", "no --target or --null"),
        ("hospital --users 1", "no --users below 2"),
        ("hospital --senders 3", "everybody sends"),
        ("hospital --per-hour 5 --rate 5", "no --per-hour together"),
    ],
)
def test_options_that_do_not_fit_are_refused(words: str, complaint: str) -> None:
    assert complaint in run("wardpost-bench", *words.split(), check=USAGE).stderr
