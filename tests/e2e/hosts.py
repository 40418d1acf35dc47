"""Machines to install on. Each has its own network, processes and copy-on-write root directory, so nothing
changes outside. Host names come only from the site's own hosts file. Needs root.

They start from this machine's files and have no systemd, so CI needs neither packages nor a Debian image.
tests/install has machines with both."""
import contextlib
import os
import re
import subprocess
import tempfile
from pathlib import Path

from conftest import SLOW, run, unavailable
from netns import Lab, Refused

# Arguments: the host's folder, then pairs of a path outside and its mount point inside.
BOOT = """
cd "$1"; shift
mount -t tmpfs layers layers
mkdir layers/upper layers/work
mount -t overlay root -o "lowerdir=/,upperdir=layers/upper,workdir=layers/work" root
mount -t proc proc root/proc
for name in dev run; do mount -t tmpfs -o mode=755 $name root/$name; done
for name in null zero random urandom; do touch root/dev/$name; mount --bind /dev/$name root/dev/$name; done
ln -s /proc/self/fd root/dev/fd
rm -f root/etc/hosts root/etc/nsswitch.conf
printf '%s: files\\n' passwd group shadow hosts >root/etc/nsswitch.conf
touch root/etc/hosts
while [ $# -gt 0 ]; do
    [ -e "root$2" ] || mkdir -p "root$2"
    mount --bind "$1" "root$2"; shift 2
done
exec chroot root sh -c 'cd /root; echo ready; cat; exit'
"""
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8",
               "DEBIAN_FRONTEND": "noninteractive",
               **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}


def run_through(shell, name, command, check, timeout_s):
    """Output goes through files, because a command may leave a daemon behind that holds it open."""
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
        done = subprocess.run([*shell, command], stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                              env=ENVIRONMENT, timeout=timeout_s)
        out.seek(0)
        err.seek(0)
        done.stdout, done.stderr = out.read(), err.read()
    assert check in (None, done.returncode), f"{name}: {command}\n{done.stdout}{done.stderr}"
    return done


class Host:
    """`home` is its /root and `root` its /, as seen from outside. Commands run in /root."""

    def __init__(self, site, name, address):
        self.name, self.folder, self.processes = name, site.folder / name, []
        self.home = self.folder / "home"
        for part in ("home", "data", "layers", "root"):
            (self.folder / part).mkdir(parents=True)
        self.network = site.lab.machine(name, address).enter(False)
        mounts = [self.home, "/root", self.folder / "data", "/var/lib/wardpost-router",
                  site.folder / "hosts", "/etc/hosts", *site.mounts]
        self.init = subprocess.Popen(
            [*self.network, "unshare", "--mount", "--pid", "--kill-child", "sh", "-ec", BOOT, "boot",
             self.folder, *mounts], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if self.init.stdout.readline() != b"ready\n":
            self.close()
            raise Refused("cannot mount an overlay file system")
        pid = run("pgrep", "-P", self.init.pid, check=0).stdout.strip()
        self.root = Path(f"/proc/{pid}/root")
        self.shell = ["nsenter", "-t", pid, "--mount", "--net", "--pid", "--root", "--wd", "sh", "-ec"]

    def run(self, command, check=0):
        return run_through(self.shell, self.name, command, check, 200 * SLOW)

    def start(self, name, command):
        with open(self.folder / f"{name}.log", "ab") as log:
            self.processes.append(subprocess.Popen(
                [*self.shell, f"echo $$ >/run/{name}.pid; exec {command}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=ENVIRONMENT))
        return self.processes[-1]

    def start_unit(self, name, text):
        """Stands in for systemd: uses the unit's command, user, directories and capabilities."""
        unit = dict(re.findall(r"^(\w+)=(.*)$", text, re.MULTILINE))
        for key, parent in (("StateDirectory", "/var/lib"), ("RuntimeDirectory", "/run")):
            if key in unit:
                self.run(f"install -d -o {unit['User']} -m {unit[key + 'Mode']} {parent}/{unit[key]}")
        ambient, bounding = ("-all" + unit[key].lower().replace("cap_", ",+")
                             for key in ("AmbientCapabilities", "CapabilityBoundingSet"))
        return self.start(name, f"env -C / setpriv --reuid {unit['User']} --regid {unit['Group']} "
                                f"--init-groups --no-new-privs --inh-caps {ambient} "
                                f"--ambient-caps {ambient} --bounding-set {bounding} {unit['ExecStart']}")

    def close(self):
        self.init.communicate(timeout=60)  # The end of its first process ends all the others.
        for process in self.processes:
            process.wait(60)


class Site:
    def __init__(self, folder, lab, mounts):
        self.folder, self.lab, self.mounts = folder, lab, mounts
        self.hosts, self.names = {}, {}
        self.resolve("localhost", "127.0.0.1")

    def resolve(self, name, *addresses):
        self.names[name] = addresses
        (self.folder / "hosts").write_text(
            "".join(f"{address} {name}\n" for name, known in self.names.items() for address in known))

    def host(self, name, address):
        self.hosts[name] = Host(self, name, address)
        return self.hosts[name]

    def close(self):
        for host in self.hosts.values():
            host.close()
        logs = {path: path.read_text(errors="replace") for path in sorted(self.folder.glob("*/*.log"))}
        for path, text in logs.items():
            print(f"--- {path.relative_to(self.folder)}\n{text[-1500:]}")
        assert [path for path, text in logs.items() if re.search("Sanitizer|runtime error:", text)] == []


@contextlib.contextmanager
def make_site(mounts):
    """A site with the host `admin`. Where that is impossible the test is skipped, and in CI it fails."""
    with contextlib.ExitStack() as stack:
        try:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
            lab = stack.enter_context(contextlib.closing(Lab(user_namespace=False)))
            site = stack.enter_context(contextlib.closing(Site(folder, lab, mounts)))
            site.host("admin", "10.20.0.100")
        except Refused as error:
            unavailable(f"no machines to install on: {error}")
        yield site
