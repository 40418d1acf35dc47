"""Debian's slapd, run by the calling user on loopback from a scratch folder, and the settings of a sync."""
import json
import os
import shutil
import socket
import subprocess

from conftest import need_program, run, wait_until
from pki import Pki

BASE = "dc=ward,dc=example"
PEOPLE, TEAMS = f"ou=people,{BASE}", f"ou=teams,{BASE}"
READER, LIMITED, ADMIN = (f"cn={name},{BASE}" for name in ("reader", "limited", "admin"))
PASSWORD = "pässword 1"
CONFIGURATION = """
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/dyngroup.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
moduleload memberof
TLSCertificateFile {folder}/server.pem
TLSCertificateKeyFile {folder}/server.key
database mdb
directory {folder}
dbnosync
maxsize 1000000000
suffix {base}
rootdn {admin}
rootpw "{password}"
limits dn.exact={reader} size=3 size.prtotal=unlimited
limits dn.exact={limited} size=3
access to attrs=userPassword by anonymous auth
access to filter=(description=hidden) by * none
access to filter=(description=private) attrs=member,memberUid by * none
access to * by users read
overlay ppolicy
overlay memberof
"""


class Server:
    """What a sync needs to reach a directory at 127.0.0.1: a CA, a password and settings."""

    def __init__(self, folder):
        folder.mkdir()
        self.folder = folder
        self.pki = Pki(folder)
        self.pki.issue("ca")
        self.pki.issue("server", "ca", "subjectAltName=IP:127.0.0.1")
        (folder / "password").touch(0o600)
        (folder / "password").write_text(PASSWORD + "\r\n", encoding="utf-8")
        self.defaults = {"ca_file": str(folder / "ca.pem"), "password_file": str(folder / "password"),
                         "bind_dn": READER, "base": PEOPLE, "teams_base": TEAMS, "page_size": 2}

    def settings(self, **changes):
        path = self.folder / "directory.yaml"
        path.write_text(json.dumps({**self.defaults, **changes}, indent=2))
        return path


class Slapd(Server):
    def __init__(self, folder):
        super().__init__(folder)
        program = need_program(shutil.which("slapd") or "/usr/sbin/slapd")
        (folder / "slapd.conf").write_text(CONFIGURATION.format(
            folder=folder, base=BASE, admin=ADMIN, reader=READER, limited=LIMITED, password=PASSWORD),
            "utf-8")
        # The ports stay bound, so that no other test takes them; slapd shares them with SO_REUSEADDR.
        self.held = [socket.socket(), socket.socket()]
        for held in self.held:
            held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            held.bind(("127.0.0.1", 0))
        self.plain, self.url = (f"{scheme}://127.0.0.1:{held.getsockname()[1]}"
                                for scheme, held in zip(("ldap", "ldaps"), self.held))
        self.defaults["url"] = self.url
        self.process = subprocess.Popen(
            [program, "-d", "0", "-f", folder / "slapd.conf", "-h", f"{self.plain} {self.url}"])
        try:
            wait_until(lambda: self.tool("ldapwhoami").returncode == 0, 30, "slapd")
            self.add(BASE, objectClass="domain", dc="ward")
            for dn in PEOPLE, TEAMS:
                self.add(dn, objectClass="organizationalUnit")
            for dn in READER, LIMITED:
                self.add(dn, objectClass="person", sn="-", userPassword=PASSWORD)
        except BaseException:
            self.stop()
            raise

    def stop(self):
        self.process.kill()
        self.process.wait()
        for held in self.held:
            held.close()

    def tool(self, name, *words, **options):
        return run(need_program(name), "-x", "-H", self.plain, "-D", ADMIN, "-w", PASSWORD, *words,
                   env={**os.environ, "LDAPNOINIT": "1"}, **options)

    def change(self, dn, kind, *lines, words=()):
        path = self.folder / "change.ldif"
        path.write_text("\n".join([f"dn: {dn}", f"changetype: {kind}", *lines]) + "\n", "utf-8")
        self.tool("ldapmodify", "-M", *words, "-f", path, check=0)

    def add(self, dn, **attributes):
        self.change(dn, "add", *(line for pair in attributes.items() for line in lines_of(*pair)))
        return dn

    def replace(self, dn, *words, **attributes):
        """An empty list removes the attribute."""
        self.change(dn, "modify", *(line for name, values in attributes.items()
                                    for line in (f"replace: {name}", *lines_of(name, values), "-")),
                    words=words)

    def backdate(self, dn, **attributes):
        """Sets operational attributes too. By default, the entry was last changed long ago."""
        self.replace(dn, "-e", "relax", **{"modifyTimestamp": "20200101000000Z", **attributes})

    def rename(self, dn, rdn):
        self.change(dn, "modrdn", f"newrdn: {rdn}", "deleteoldrdn: 1")
        return f"{rdn},{dn.partition(',')[2]}"

    def delete(self, dn):
        self.change(dn, "delete")

    def person(self, uid, name, **attributes):
        return self.add(f"uid={uid},{PEOPLE}", objectClass=["inetOrgPerson", "extensibleObject"], cn=name,
                        sn=name.split()[-1], **attributes)

    def group(self, name, *members, parent=TEAMS):
        return self.add(f"cn={name},{parent}", objectClass="groupOfNames", member=list(members))


def lines_of(name, values):
    return [f"{name}: {value}" for value in (values if isinstance(values, list) else [values])]
