"""Installs the help desk's console and the self-service page, and admits them to the routers.

Each is `wardpostctl console` behind a web server, on a machine of its own. Its name, "console" or "sign-in",
gives its unit, its settings file, and its account there and on the routers.
"""
import contextlib
import os
import pwd
import re
import shutil
import signal
from pathlib import Path
from typing import Any

import packages
from step import Failure, Step, attempt, has_selinux, read, run, say

RELAY = "/usr/share/wardpost/relay"
SIGN_IN_ETC = Path("/etc/wardpost/sign-in")
SIGN_IN_SITE = Path("/etc/apache2/sites-available/wardpost-sign-in.conf")
HELPDESK_ETC = Path("/etc/wardpost/helpdesk")
HELPDESK_SITE = Path("/etc/nginx/conf.d/nginx-console.conf")
HELPDESK_SITE_WRITTEN = HELPDESK_ETC / "nginx-console.conf.written"
HELPDESK_PASSWORDS = Path("/etc/nginx/wardpost-console.passwords")
HELPDESK_POLICY = Path("/usr/share/wardpost/wardpost-console.cil")
HELPDESK_GROUP = Path("/etc/systemd/system/wardpost-console.service.d/group.conf")


def home_of(console: str) -> Path:
    return Path(f"/var/lib/wardpost-{console}")


def public_key(console: str) -> str:
    return " ".join(read(home_of(console) / "key.pub").split()[:2])


def survey() -> dict[str, Any]:
    return {console: {"key": public_key(console), "allowed": read(home_of(console) / ".ssh/authorized_keys")}
            for console in ("console", "sign-in")}


def sign_in_site(settings: dict[str, str]) -> str:
    """The shipped Apache site, with the inventory's values."""
    text = Path("/usr/share/wardpost/apache-sign-in.conf").read_text()
    for key, value in settings.items():
        text = re.sub(f"(?m)^(Define WARDPOST_{key.upper()}) .*", rf'\1 "{value}"', text)
    return text


def sign_in_secrets(client_secret: bytes) -> str:
    """The passphrase is created once."""
    secret = client_secret.decode("utf-8-sig", errors="replace").strip()
    if not re.fullmatch("[!-~]+", secret) or re.search(r'["\\]|\x24[{]|^exec:', secret):
        raise Failure("secrets/sign-in/client-secret must be one line of ASCII, without blanks, double "
                      "quotes and backslashes.")
    kept = re.search(r"OIDCCryptoPassphrase (\w+)", read(SIGN_IN_ETC / "secrets.conf"))
    return f'OIDCClientSecret "{secret}"\nOIDCCryptoPassphrase {kept[1] if kept else os.urandom(32).hex()}\n'


def helpdesk_site(name: str) -> str:
    """The shipped nginx site, with the inventory's name and certificate."""
    text = Path("/usr/share/wardpost/nginx-console.conf").read_text()
    for key, value in (("server_name", name), ("ssl_certificate", HELPDESK_ETC / "tls.pem"),
                       ("ssl_certificate_key", HELPDESK_ETC / "tls.key")):
        text = re.sub(f"(?m)^( *{key}) .*", rf"\1 {value};", text)
    return text


def nginx_group() -> str:
    """The group of nginx's workers, which is www-data on Debian and nginx on RHEL."""
    if not (found := re.search(r"(?m)^\s*user\s([^;]+);", read(Path("/etc/nginx/nginx.conf")))):
        raise Failure("/etc/nginx/nginx.conf must name nginx's user, who alone may reach the console.")
    return found[1].split()[-1]


class ConsoleSteps(Step):
    def do_console_key(self, console: str) -> str:
        home = home_of(console)
        run("install", "-d", "-m", "755", str(home))
        if not (home / "key.pub").exists():
            (home / "key").unlink(missing_ok=True)
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(home / "key"))
        shutil.chown(home / "key", f"wardpost-{console}")
        return public_key(console)

    def do_console_allow(self, console: str, comment: str) -> None:
        """The key replaces that of an earlier server."""
        if not re.fullmatch("ssh-ed25519 [A-Za-z0-9+/]{68}", self.previous):
            raise Failure(f"The machine of wardpost-{console} did not return an ssh-ed25519 public key.")
        self.do_console_revoke(console)
        keys = home_of(console) / ".ssh/authorized_keys"
        run("install", "-d", "-m", "755", str(home_of(console)), str(keys.parent))
        run("usermod", "--shell", RELAY, f"wardpost-{console}")
        keys.write_text(f'restrict,command="{RELAY}" {self.previous}{comment}\n')
        keys.chmod(0o644)
        if has_selinux():
            run("restorecon", "-R", str(keys.parent))

    def do_console_revoke(self, console: str) -> None:
        """An open connection would outlive its key."""
        (home_of(console) / ".ssh/authorized_keys").unlink(missing_ok=True)
        uid = pwd.getpwnam(f"wardpost-{console}").pw_uid
        for status in Path("/proc").glob("[0-9]*/status"):
            with contextlib.suppress(OSError):
                if f"\nUid:\t{uid}\t" in read(status):
                    os.kill(int(status.parent.name), signal.SIGTERM)

    def provide_console(self, console: str, name: str, routers: dict[str, str]) -> None:
        """`routers` has each router's ssh host key, or an empty one if it was not reached."""
        home, account = home_of(console), f"wardpost-{console}"
        for path, content in self.files.items():
            if path.startswith("ca/"):
                self.provide(home / path, content, account)
        history_key = home / "ca/history.key"
        if "ca/history.key" not in self.files and history_key.exists() and self.change("delete history.key"):
            history_key.unlink()
        known = dict(line.split(" ", 1) for line in read(home / "known_hosts").splitlines())
        keys = {address: key or known.get(address) for address, key in routers.items()}
        self.provide(home / "known_hosts", "".join(f"{host} {key}\n" for host, key in keys.items() if key),
                     account)
        self.provide(home / ".ssh/config", f"IdentityFile {home}/key\nUpdateHostKeys no\n"
                     f"UserKnownHostsFile {home}/known_hosts\n", account)
        prefix = console.upper().replace("-", "_")
        self.provide(Path("/etc/default", account),
                     f'{prefix}_URL=https://{name}\n{prefix}_ACCESS="--ssh {",".join(routers)}"\n')

    def serve_console(self, console: str, *paths: Path) -> None:
        unit = f"wardpost-{console}"
        # An earlier release may have left a tunnel running.
        state = attempt("systemctl", "is-active", f"{unit}-tunnel").stdout
        if state.startswith("activ") and self.change(f"stop {unit}-tunnel"):
            run("systemctl", "stop", f"{unit}-tunnel")
        self.serve(unit, Path("/etc/default", unit), Path("/usr/bin/wardpostctl"), *paths)

    def provide_apache(self, settings: dict[str, str]) -> None:
        modules = ("auth_openidc", "headers", "proxy_http", "rewrite", "ssl")
        secrets = sign_in_secrets(self.files["client-secret"])
        if not all(Path(f"/etc/apache2/mods-enabled/{name}.load").exists() for name in modules):
            if self.change("install Apache and mod_auth_openidc"):
                packages.install("apache2", "libapache2-mod-auth-openidc")
                run("a2enmod", *modules)
        self.provide(SIGN_IN_ETC / "secrets.conf", secrets)
        for name in "tls.pem", "tls.key":
            self.provide(SIGN_IN_ETC / name, self.files[name])
        self.provide(SIGN_IN_SITE, sign_in_site(settings))
        enabled = Path("/etc/apache2/sites-enabled", SIGN_IN_SITE.name)
        if not enabled.exists() and self.change("enable the site"):
            run("a2ensite", SIGN_IN_SITE.stem)

    def do_sign_in(self, settings: dict[str, str], routers: dict[str, str]) -> None:
        if not packages.uses_apt():
            raise Failure("The self-service page needs Debian or Ubuntu, whose Apache the playbook sets up.")
        self.provide_console("sign-in", settings["name"], routers)
        self.provide_apache(settings)
        if self.check and self.changed:
            return
        run("apache2ctl", "configtest")
        self.serve_console("sign-in")
        self.serve("apache2", SIGN_IN_SITE, *SIGN_IN_ETC.iterdir())

    def provide_nginx(self, name: str) -> None:
        """The logins belong to the site. So does an edited nginx site, which may have single sign-on."""
        group = nginx_group()
        self.provide(HELPDESK_GROUP, f"[Service]\nGroup={group}\n", mode=0o644)
        for file in "tls.pem", "tls.key":
            self.provide(HELPDESK_ETC / file, self.files[file])
        site = helpdesk_site(name)
        if read(HELPDESK_SITE) in ("", site, read(HELPDESK_SITE_WRITTEN)):
            self.provide(HELPDESK_SITE, site, mode=0o644)
            self.provide(HELPDESK_SITE_WRITTEN, site)
        else:
            say(f"{HELPDESK_SITE} has local edits, and is left alone. The inventory's certificate is in "
                f"{HELPDESK_ETC}.")
        if not HELPDESK_PASSWORDS.exists() and self.change(f"create {HELPDESK_PASSWORDS}"):
            run("install", "-g", group, "-m", "640", "/dev/null", str(HELPDESK_PASSWORDS))

    def do_helpdesk(self, settings: dict[str, str], routers: dict[str, str]) -> None:
        self.provide_console("console", settings["name"], routers)
        if not shutil.which("nginx"):
            if not self.change("install nginx"):
                return
            packages.install("nginx")
        self.provide_nginx(settings["name"])
        if has_selinux() and HELPDESK_POLICY.stem not in run("semodule", "--list-modules").split():
            if self.change("let nginx reach the console under SELinux"):
                run("semodule", "--install", str(HELPDESK_POLICY))
                run("systemctl", "stop", "wardpost-console")  # Its directory is labelled when it starts.
        if self.check and self.changed:
            return
        run("nginx", "-t")
        self.serve_console("console", HELPDESK_GROUP)
        self.serve("nginx", HELPDESK_SITE, *HELPDESK_ETC.iterdir())
