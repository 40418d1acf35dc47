"""Reads that ask every shard's leader are complete while leadership moves."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import wait_until


@pytest.mark.full
def test_a_router_answers_for_a_shard_that_it_takes_over_during_the_request(make_playground):
    site = make_playground("--routers", "3", "--shards", "2")

    def transfer(node):
        wait_until(lambda: site.ctl("shard", "transfer", "1", node, check=None).returncode == 0, 60, node)

    def missing():
        return site.admin("GET", "/v1/roles", node="router-1")["missing_shards"]

    with ThreadPoolExecutor(1) as pool:
        for _ in range(3):
            transfer("router-2")
            moved = pool.submit(transfer, "router-1")
            while not moved.done():
                assert missing() == []
            moved.result()
