"""Faults of every kind for a cluster of real processes, often two at once: tests/chaos in small."""
import math
import os
import pathlib
import sys
import time

import pytest

from conftest import EFFORT, SLOW
from netns import make_lab

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "chaos"))

from chaos import chaos_cluster  # noqa: E402

pytestmark = [pytest.mark.xdist_group("partitions"), pytest.mark.timeout(1200)]
SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))
ROUNDS = {"soak": 24}.get(EFFORT, 12) if SLOW == 1 else 6


@pytest.mark.full
def test_nothing_is_lost_whatever_happens(playground_folder):
    make_lab().close()  # skips where there are no namespaces
    print(f"WP_SEED={SEED}")
    with chaos_cluster(playground_folder / "chaos", SEED) as chaos:
        assert chaos.run(math.inf, ROUNDS) == ROUNDS
    print(chaos.report())


@pytest.mark.full
def test_saturated_encrypted_teams_lose_nothing(playground_folder):
    make_lab().close()
    print(f"WP_SEED={SEED}")
    with chaos_cluster(playground_folder / "teams", SEED, {"kill-leader", "kill-gateway", "isolate"}, team_size=24) as chaos:
        assert chaos.run(math.inf, 1) == 1
    print(chaos.report())
