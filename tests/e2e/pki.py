"""A hospital's TLS certificates, made with the openssl program, and their installation on a gateway."""
import itertools
import re
import subprocess

from conftest import wait_until
from rawmqtt import Device

CA = "basicConstraints=critical,CA:TRUE"


class Pki:
    """Keeps NAME.pem and NAME.key in `folder`."""

    def __init__(self, folder):
        self.folder = folder
        self.serials = itertools.count(1)

    def openssl(self, *words):
        subprocess.run(["openssl", *words], cwd=self.folder, check=True, capture_output=True)

    def issue(self, name, issuer=None, extension="subjectAltName=DNS:localhost", days=30, renews=None,
              expired=False):
        """Without an issuer, makes a root. With `renews`, reuses that certificate's subject and key."""
        if renews:
            (self.folder / f"{name}.key").write_bytes((self.folder / f"{renews}.key").read_bytes())
        else:
            self.openssl("ecparam", "-genkey", "-noout", "-name", "prime256v1", "-out", f"{name}.key")
        (self.folder / "extensions").write_text(extension if issuer else CA)
        self.openssl("req", "-new", "-key", f"{name}.key", "-subj", f"/CN={renews or name}", "-out", "csr")
        if expired:
            self.sign_expired(name, issuer)
            return
        signer = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if issuer else ["-key", f"{name}.key"]
        self.openssl("x509", "-req", "-in", "csr", *signer, "-set_serial", str(next(self.serials)),
                     "-days", str(days), "-extfile", "extensions", "-out", f"{name}.pem")

    def sign_expired(self, name, issuer):
        """Only `openssl ca` can issue for past dates both in OpenSSL 3.0 and in 3.5."""
        (self.folder / "index").write_text("")
        (self.folder / "serial").write_text(f"{next(self.serials):08x}")
        (self.folder / "ca.cnf").write_text("[past]\ndatabase=index\nserial=serial\npolicy=any\n[any]\n")
        self.openssl("ca", "-batch", "-config", "ca.cnf", "-name", "past", "-md", "sha256", "-preserveDN",
                     "-cert", f"{issuer}.pem", "-keyfile", f"{issuer}.key", "-extfile", "extensions",
                     "-startdate", "20200101000000Z", "-enddate", "20210101000000Z",
                     "-in", "csr", "-notext", "-outdir", ".", "-out", f"{name}.pem")

    def chain(self, *names):
        path = self.folder / ("+".join(names) + ".chain")
        path.write_text("".join((self.folder / f"{name}.pem").read_text() for name in names))
        return path

    def install(self, playground, *names, gateway="gateway-1"):
        (playground.dir / gateway / "tls.pem").write_bytes(self.chain(*names).read_bytes())
        (playground.dir / gateway / "tls.key").write_bytes((self.folder / f"{names[0]}.key").read_bytes())


def reload(playground, gateway="gateway-1"):
    """Returns the log line with the result, from "reloaded" or "kept" on."""
    def results():
        return re.findall(r"event=certificate_((?:reloaded|kept).*)", playground.log(gateway))

    before = len(results())
    playground.kill(gateway, "HUP")
    return wait_until(lambda: results()[before:], what="the reload")[0]


def tls_address(playground, gateway="gateway-1"):
    return "localhost:" + playground.node(gateway)["mqtts"].rpartition(":")[2]


class Integration:
    """One device with its files in a folder of its own."""

    def __init__(self, playground, folder, name):
        self.playground, self.folder, self.name = playground, folder, name
        folder.mkdir(exist_ok=True)
        playground.ctl("user", "add", name.split("/")[0], check=None)
        self.certify()

    def certify(self, *words, check=0):
        return self.playground.ctl("device", "certificate", self.name, "-o", "json", *words, check=check,
                                   cwd=self.folder)

    @property
    def files(self):
        base = self.name.replace("/", "@")
        return self.folder / f"{base}.pem", self.folder / f"{base}.key"

    def connect(self, files=None, username=None, secret=None, kind="mqtts", **options):
        return Device(self.playground.endpoint(kind), username, secret, ca=self.playground.dir / "ca.pem",
                      certificate=files or self.files, **options)

    def refusal(self, *words, **options):
        with self.connect(*words, **options) as device:
            assert (device.connack.code, device.connack.user("wp-error")) == (0x86, "bad-credentials")
            return device.connack.reason
