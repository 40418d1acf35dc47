"""The authority that vouches for persons' devices: its files, what they are good for, and what is refused. No cluster is needed."""
import json
import stat

import pytest

from conftest import run

CLUSTER = "00c0ffee00c0ffee"
REFUSED, NOT_FOUND, IO = 65, 66, 74


def ctl(*words, check=0, **options):
    return run("wardpostctl", *words, check=check, **options)


@pytest.fixture
def authority(tmp_path):
    ctl("ca", "init", "--cluster", CLUSTER, "--out", tmp_path / "ca")
    return tmp_path / "ca"


def show(folder):
    return json.loads(ctl("ca", "show", "--ca", folder, "--json").stdout)


def test_it_is_made_once_and_tells_what_to_do_with_the_root_key(tmp_path):
    text = ctl("ca", "init", "--cluster", CLUSTER, cwd=tmp_path).stdout
    assert "offline" in text and "wardpost-ca/root.key" in text
    files = {path.name: path for path in (tmp_path / "wardpost-ca").iterdir()}
    assert set(files) == {"root.key", "issuer.key"}
    assert {stat.S_IMODE(path.stat().st_mode) for path in files.values()} == {0o600}
    before = {name: path.read_text() for name, path in files.items()}
    ctl("ca", "init", "--cluster", CLUSTER, check=REFUSED, cwd=tmp_path)
    assert {name: path.read_text() for name, path in files.items()} == before


def test_a_wrong_id_of_a_cluster_makes_nothing(tmp_path):
    for wrong in ("c0ffee", "g" * 16, "0" * 17):
        done = ctl("ca", "init", "--cluster", wrong, "--out", tmp_path / "ca", check=REFUSED)
        assert "is not a valid cluster ID" in done.stderr
        assert not (tmp_path / "ca").exists()


def test_without_the_root_key_it_shows_and_does_not_rotate(authority, tmp_path):
    first = show(authority)
    assert first["cluster"] == CLUSTER and first["root_key_here"]
    (authority / "root.key").rename(tmp_path / "safe")
    assert not show(authority)["root_key_here"]
    done = ctl("ca", "rotate", "--ca", authority, check=NOT_FOUND)
    assert "--root FILE" in done.stderr
    ctl("ca", "rotate", "--ca", authority, "--root", tmp_path / "safe")
    second = show(authority)
    assert second["root"] == first["root"] and second["issuer"] != first["issuer"]


def test_a_lost_or_damaged_issuer_is_made_again_from_the_root_key(authority):
    root = show(authority)["root"]
    for damage in (lambda path: path.unlink(), lambda path: path.write_text("{}"), lambda path: path.write_text("")):
        damage(authority / "issuer.key")
        assert ctl("ca", "show", "--ca", authority, check=None).returncode in (NOT_FOUND, IO)
        ctl("ca", "rotate", "--ca", authority)
        assert show(authority)["root"] == root


def test_the_root_key_of_another_authority_is_refused(authority, tmp_path):
    ctl("ca", "init", "--cluster", CLUSTER, "--out", tmp_path / "other")
    before = (authority / "issuer.key").read_text()
    done = ctl("ca", "rotate", "--ca", authority, "--root", tmp_path / "other/root.key", check=REFUSED)
    assert "does not belong to the certificate authority" in done.stderr
    assert (authority / "issuer.key").read_text() == before


def test_keys_that_others_may_read_are_refused(authority):
    (authority / "issuer.key").chmod(0o640)
    done = ctl("ca", "show", "--ca", authority, check=IO)
    assert "chmod 600" in done.stderr


@pytest.mark.full
def test_every_part_of_the_issuer_is_checked(authority):
    path = authority / "issuer.key"
    good = json.loads(path.read_text())
    for key in ("cluster", "root", "public", "secret", "certificate"):
        for wrong in (None, 7, "", good[key][:-2], "A" * len(good[key])):
            path.write_text(json.dumps({**good, key: wrong}))
            assert "is corrupt" in ctl("ca", "show", "--ca", authority, check=IO).stderr, (key, wrong)
    path.write_text(json.dumps(good))
    show(authority)


def test_where_the_gateways_are_is_said_once(authority, tmp_path):
    ctl("playground", "up", "--no-start", "--dir", tmp_path / "p")
    words = ["ca", "gateways", "wardpost.example:8883", "[2001:db8::1]:8883", "--ca", authority, "--certificate"]
    text = ctl(*words, tmp_path / "p/gateway-1/tls.pem").stdout
    assert "wardpost.example:8883" in text and "[2001:db8::1]:8883" in text
    first = json.loads((authority / "gateways.json").read_text())
    ctl(*words, tmp_path / "p/ca.pem")  # the last certificate of the other file
    assert json.loads((authority / "gateways.json").read_text()) == first
    for wrong in ("wardpost.example", ":8883", "a b:1", "x:0", "x:99999", "x:1x"):
        done = ctl("ca", "gateways", wrong, "--ca", authority, "--certificate", tmp_path / "p/ca.pem", check=REFUSED)
        assert "is not a valid address: expected HOST:PORT" in done.stderr
    ctl(*words, authority / "issuer.key", check=IO)
    assert json.loads((authority / "gateways.json").read_text()) == first


def test_a_new_authority_beside_a_playground_is_not_called_a_test_authority(tmp_path):
    ctl("playground", "up", "--no-start", cwd=tmp_path)
    text = ctl("ca", "init", "--cluster", CLUSTER, cwd=tmp_path).stdout
    assert "Take the root key offline: copy wardpost-ca/root.key" in text and "for testing only" not in text


def test_a_playground_has_its_own(tmp_path):
    ctl("playground", "up", "--no-start", "--dir", tmp_path / "p")
    text = ctl("ca", "show", "--dir", tmp_path / "p").stdout
    assert "for testing only" in text
    first = show(tmp_path / "p/authority")
    assert first["cluster"] == json.loads((tmp_path / "p/playground.json").read_text())["cluster_id"]
    (tmp_path / "p/authority/issuer.key").unlink()  # as an interrupted start leaves it
    ctl("playground", "up", "--no-start", "--dir", tmp_path / "p")
    assert show(tmp_path / "p/authority")["root"] == first["root"]
