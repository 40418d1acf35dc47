"""Fixtures of the compatibility tests. The module `conftest` imported here is the harness of tests/e2e."""
import contextlib
import itertools
import os
import socket

import pytest

import conftest as harness
import guarantees
from sites import site  # noqa: F401

from .recordings import Left, run_in_user_namespace
from .versions import CURRENT, LATEST, Cluster, Home
from .ward import Ward

# Reports the logs of a failed test.
pytest_runtest_makereport = harness.pytest_runtest_makereport

_numbers = itertools.count(1)


def pytest_configure(config):
    harness.pytest_configure(config)
    config.addinivalue_line("markers", "recordable: tools/record-released runs it; set by versions.py")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """CI opens every recording, and `make test` some of the latest release. Neither compiles a release."""
    for item in items:
        release = item.callspec.params.get("release") if hasattr(item, "callspec") else None
        if release is None:
            continue
        if not release.recorded:
            item.add_marker("full")
        elif release.name == LATEST.name and item.originalname in guarantees.short_tests():
            item.add_marker("short")


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """Only root can give a recording its network namespace, so other users need a user namespace."""
    release = pyfuncitem.funcargs.get("release")
    if release is None or not release.recorded or os.geteuid() == 0:
        return None
    run_in_user_namespace(pyfuncitem)
    return True


@pytest.fixture(params=[LATEST], ids=lambda version: version.name)
def release(request):
    """The latest release, built if necessary. `stored_by` selects others."""
    if not request.param.recorded:
        request.param.build()
    return request.param


@pytest.fixture(autouse=True)
def without_web_app(monkeypatch):
    """The versions share the configuration files, and the gateway of 0.1.0 rejects a `web` section."""
    monkeypatch.setenv("WARDPOST_WEB", "")


@pytest.fixture
def new_cluster(request):
    """new_cluster(version): a playground whose folder does not exist yet."""
    folder = harness.folder_for_playgrounds()
    folder = folder.with_name(f"{folder.name}c")

    def new(version):
        folder.mkdir(parents=True, exist_ok=True)
        cluster = Cluster(folder / str(next(_numbers)), version)
        request.addfinalizer(lambda: cluster.destroy(keep=harness.failed(request)))
        return cluster

    def remove_if_empty():
        with contextlib.suppress(OSError):
            os.rmdir(folder)

    request.addfinalizer(remove_if_empty)
    return new


@pytest.fixture
def make_cluster(new_cluster):
    """make_cluster(version, *options of `playground up`, settings={node: {key: value}}, start=True)."""
    def make(version, *options, settings=None, start=True):
        cluster = new_cluster(version)
        cluster.up("--no-start", "--shards", "4", *options)
        for node, values in (settings or {}).items():
            cluster.configure(node, values)
        return cluster.up("--shards", "4") if start else cluster

    return make


@pytest.fixture
def released(release, make_cluster):
    """One router and one gateway of the release."""
    return make_cluster(release)


@pytest.fixture
def updated(released):
    """The same with the current servers, before the feature level rises."""
    released.stop_all()
    released.start_all(CURRENT)
    return released


@pytest.fixture
def make_home(request, make_cluster, tmp_path):
    """make_home(version, link, pin=None, device="phone"): an enrolled device whose agent is running."""
    def make(version, link, pin=None, device="phone"):
        paths = (tmp_path / f"h{number}" for number in _numbers)  # A recording has used some.
        home = Home(next(path for path in paths if not path.exists()), version, pin)
        request.addfinalizer(home.close)
        home.wardpost("enrol", link, "--device", device, *(["--pin"] if pin else []))
        home.wardpost("stop")
        home.start()
        return home

    return make


@pytest.fixture
def left(request, release):
    return Left(request)


@pytest.fixture
def ward(request, release):
    return Ward(request)


@pytest.fixture
def unused_address():
    """HOST:PORT of a loopback port that the test holds without listening, so it refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"
