"""The TLS CA that `cluster init` creates and staff install can certify only the cluster's own names."""
import http.server
import os
import re
import ssl
import threading

import pytest

from conftest import need_program, run
from pki import Pki

REFUSED = 65


class Site:
    """The folder of a cluster with a private CA."""

    def __init__(self, folder, public_name="localhost"):
        self.folder, self.keys = folder, folder / "wardpost-cluster/keys"
        self.pki = Pki(self.keys)
        self.inventory = (f"public_name: '{public_name}'\nmachines:\n"
                          "  - {name: r, role: router, address: 127.0.0.1}\n"
                          "  - {name: g, role: gateway, address: 127.0.0.1}\n")
        self.told = self.init().stdout

    def init(self, more="", check=0):
        (self.folder / "inventory.yaml").write_text(self.inventory + more)
        return run("wardpostctl", "cluster", "init", self.folder / "inventory.yaml", check=check)

    def verifies(self, name, purpose="sslserver", ca="ca.pem"):
        done = run("openssl", "verify", "-purpose", purpose, "-CAfile", ca, f"{name}.pem", cwd=self.keys)
        return done.returncode == 0

    def may_certify(self, names):
        self.pki.issue("leaf", "ca", f"subjectAltName={names}")
        return self.verifies("leaf")


@pytest.mark.full
@pytest.mark.parametrize("public_name, permitted", [
    ("localhost", ["DNS:localhost", "DNS:gw1.localhost"]), ("127.0.0.1", ["IP:127.0.0.1"])])
def test_openssl_accepts_only_its_own_names(tmp_path, public_name, permitted):
    site = Site(tmp_path, public_name)
    assert site.verifies("tls") and "any site" not in site.told
    names = ["DNS:localhost", "DNS:gw1.localhost", "DNS:notlocalhost", "DNS:bank.example", "IP:127.0.0.1",
             "IP:127.0.0.2", "IP:::1", "IP:::2"]
    assert [name for name in names if site.may_certify(name)] == permitted
    site.pki.issue("mail", "ca", "subjectAltName=email:chief@ward.example")
    assert not site.verifies("mail", "smimesign")


def test_a_name_outside_the_constraints_is_a_clear_error(tmp_path):
    site = Site(tmp_path)
    for name, status in (("gw1.localhost", 0), ("gw1.example", REFUSED)):
        site.pki.issue("more", "ca", f"subjectAltName=DNS:localhost,DNS:{name}")
        chain = site.pki.chain("more", "ca")
        done = site.init(f"tls: {{certificate: {chain}, key: {site.keys}/more.key}}\n", check=status)
        recorded = run("wardpostctl", "ca", "gateways", f"{name}:8883", "--certificate", chain,
                       cwd=tmp_path, check=0)
        assert ("name constraints" in done.stderr) == ("name constraints" in recorded.stderr) == bool(status)


def test_the_ca_of_an_earlier_release_keeps_working_and_can_be_restricted(tmp_path):
    site = Site(tmp_path)
    site.pki.openssl("req", "-x509", "-new", "-key", "ca.key", "-subj", "/CN=Wardpost CA", "-out", "ca.pem")
    (site.keys / "tls.key").unlink()
    assert "can certify any site" in site.init().stdout
    assert site.verifies("tls") and site.may_certify("DNS:bank.example")

    (site.keys / "ca.pem").rename(site.keys / "old.pem")
    (site.keys / "tls.key").unlink()
    assert "any site" not in site.init().stdout and not site.may_certify("DNS:bank.example")
    assert site.verifies("tls") and site.verifies("tls", ca="old.pem")
    recorded = run("wardpostctl", "ca", "gateways", "localhost:8883", "--certificate", site.keys / "tls.pem",
                   cwd=tmp_path, check=0)
    assert "would cut enrolled devices off" not in recorded.stderr


@pytest.mark.full
def test_chromium_accepts_only_its_own_names(tmp_path):
    """One page loads a script from each host, and the CA has signed a certificate for each."""
    site, home = Site(tmp_path), tmp_path / "home"
    ca = site.keys / "ca.pem"
    hosts = {"gw1.localhost": "DNS", "bank.example": "DNS", "127.0.0.1": "IP"}
    ports, servers = {}, []

    class Pages(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            urls = (f"https://{host}:{ports[host]}/{host}" for host in hosts)
            page = "<body>" + "".join(f'<script src="{url}"></script>' for url in urls)
            self.send_response(200)
            self.send_header("Content-Type", "text/html" if self.path == "/" else "text/javascript")
            self.end_headers()
            self.wfile.write((page if self.path == "/" else f'document.write("[{self.path[1:]}]")').encode())

    for host, kind in hosts.items():
        site.pki.issue(host, "ca", f"subjectAltName={kind}:{host}")
    for name in ("tls", *hosts):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(site.keys / f"{name}.pem", site.keys / f"{name}.key")
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        server.handle_error = lambda *_: None  # Chromium breaks off the handshakes that it refuses.
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        ports[name] = server.server_port
        servers.append(server)
    try:
        (home / ".pki/nssdb").mkdir(parents=True)
        for words in (("-N", "--empty-password"), ("-A", "-n", "ward", "-t", "C,,", "-i", ca)):
            run(need_program("certutil"), "-d", f"sql:{home}/.pki/nssdb", *words, check=0)
        page = run(need_program("chromium"), "--headless", "--no-sandbox", "--no-proxy-server",
                   "--disable-gpu", "--disable-background-networking", f"--user-data-dir={home}/profile",
                   "--host-resolver-rules=MAP bank.example 127.0.0.1, MAP *localhost 127.0.0.1, "
                   "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                   "--dump-dom", f"https://localhost:{ports['tls']}/",
                   env={**os.environ, "HOME": str(home)}, timeout_s=120)
    finally:
        for server in servers:
            server.shutdown()
            server.server_close()
    assert re.findall(r"\[(.*?)\]", page.stdout) == ["gw1.localhost"], page.stdout + page.stderr
    assert len(re.findall("net_error -(202|207|212)", page.stderr)) >= 2, page.stderr
