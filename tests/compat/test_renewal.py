"""A home that the released `wardpost` enrolled survives the renewal of its gateways' CA."""
from conftest import wait_until
from pki import Pki, reload, tls_address

from .versions import CURRENT


def test_a_released_home_survives_a_renewal(release, make_cluster, make_home, tmp_path):
    pki = Pki(tmp_path)
    pki.issue("root")
    pki.issue("leaf", "root")
    pki.issue("renewed", renews="root", days=90)
    cluster = make_cluster(release, start=False)
    pki.install(cluster, "leaf", "root")
    cluster.up("--shards", "4")
    cluster.ctl("ca", "gateways", tls_address(cluster), "--certificate", pki.chain("leaf", "root"))
    ann = make_home(release, cluster.link("ann", "--ca", cluster.dir / "authority"))

    def connect():
        ann.close()
        ann.start(CURRENT)
        wait_until(lambda: ann.ask("state")["online"], what="the connection")

    connect()
    pki.install(cluster, "leaf", "renewed")
    assert reload(cluster).startswith("reloaded")
    connect()
