"""A hospital that installs and runs Wardpost with the commands of the operator's manual."""
import contextlib
import json
import os
import re
import shutil
import tempfile
from pathlib import Path

from conftest import ROOT, wait_until
from netns import Lab
from pki import Pki
from runbooks import commands_of, part_of

from .machines import Machine


def blocks_of(page, start, end=None):
    blocks = re.findall(r"(?:^    \S.*\n)+", part_of(page, start, end), re.MULTILINE)
    return [block.strip().split("\n    ") for block in blocks]


def yaml_of(page):
    return part_of(page).split("```yaml\n")[1].split("```")[0]


INVENTORY = yaml_of("install")
(TOOLS, INIT, PLAY), (ENROL,) = blocks_of("install", "## Steps", "\n## ")
((FORWARD,),) = blocks_of("access", "## Forward the socket")
(*PREPARE, COPY), ON_ROUTER, ON_GATEWAY, (BALANCE,), (AWAIT,), (COLLECT,) = blocks_of(
    "by-hand", "## Install\n", "\n## ")
((TEST_PAGE,),) = blocks_of("bridge", "## Send a test page")

# A second's wait instead of three minutes, where this machine's clock is not synchronized.
CLOCK_WAIT = "[Service]\nExecStart=\nExecStart=/usr/bin/wardpostctl clock wait --timeout 1\n"
OTHERS = {"admin": "10.20.0.100", "balancer": "10.20.0.20", "services": "10.20.0.30"}
DESK = "10.20.0.50"
HOSTS = ("127.0.0.1 localhost\n10.20.0.20 ward.example\n10.20.0.30 ldap.ward.example\n"
         f"{DESK} helpdesk.ward.example\n"
         + "".join(f"10.20.0.{200 + number} r{number}.ward.example\n" for number in range(1, 20)))
PIN = "echo 471108 | WARDPOST_PIN_FD=0"


def number_of(name):
    return int(name.split("-")[1])


def address_of(name):
    """That of a new machine, as in the inventory."""
    number = number_of(name)
    return f"r{number}.ward.example" if name.startswith("router") else f"10.20.0.{10 + number}"


def await_output(machine, command, wanted, timeout_s=90):
    wait_until(lambda: wanted in machine.run(f"sleep 0.5; {command}", check=None).stdout, timeout_s,
               f"{wanted!r} from {command} on {machine.name}")


class Hospital:
    """`names` are the machines of the inventory. People's terminals are on the administrator's machine."""

    def __init__(self, lab, image, folder):
        self.lab, self.image, self.folder, self.machines = lab, image, folder, {}
        self.names = re.findall(r"name: (\S+), role", INVENTORY)
        self.rows = []  # Further lines of the inventory, for roles without a machine of their own.
        self.more = ""  # Further keys of the inventory.
        self.addresses = {}  # Of the servers that have taken over a machine.
        self.pki = Pki(folder)

    @property
    def admin(self):
        return self.machines["admin"]

    @property
    def routers(self):
        return [name for name in self.names if name.startswith("router")]

    @property
    def gateways(self):
        return [name for name in self.names if name.startswith("gateway")]

    def address_of(self, name):
        return self.addresses.get(name) or address_of(name)

    def rename(self, old, address=None):
        """Gives a machine a new name in the inventory, and returns it."""
        (new,) = self.new_names(old.split("-")[0], 1)
        self.addresses[new] = address or self.address_of(old)
        self.machines[new] = self.machines.pop(old)
        self.write_inventory(without=[old], new=[new])
        return new

    def buy(self, name, address=None):
        """A bare machine with what the manual assumes: ssh for the administrator, and DNS names."""
        if name.startswith("router"):
            address = f"10.20.0.{200 + number_of(name)}"
        address = address or OTHERS.get(name) or address_of(name)
        machine = self.machines[name] = Machine(self.lab, self.image, self.folder / name, address)
        (machine.folder / "upper/etc/hosts").write_text(HOSTS)
        (machine.folder / "upper/etc/resolv.conf").write_text("")
        machine.power_on()
        machine.await_boot()
        machine.put("/etc/systemd/system/wardpost-clock-wait.service.d/test.conf", CLOCK_WAIT)
        machine.run("mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key; "
                    "systemctl enable --now ssh")
        if name == "admin":
            machine.run("ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; "
                        "echo StrictHostKeyChecking accept-new >.ssh/config")
        else:
            shutil.copy(self.admin.home / ".ssh/id_ed25519.pub", machine.home / ".ssh/authorized_keys")
        return machine

    def new_names(self, role, count):
        last = max(number_of(name) for name in [*self.lab.machines, *self.addresses] if name.startswith(role))
        return [f"{role}-{last + number}" for number in range(1, count + 1)]

    def lose(self, *names):
        for name in names:
            self.machines.pop(name).destroy()

    def write_inventory(self, without=(), new=()):
        """The manual's inventory, with the present machines."""
        self.names = sorted({*self.names, *new} - {*without}, key=number_of)
        rows = "".join(f"  - {{name: {name}, role: {name.split('-')[0]}, "
                       f"address: {self.address_of(name)}}}\n"
                       for name in self.names) + "".join(f"  - {row}\n" for row in self.rows)
        (self.admin.home / "inventory.yaml").write_text(re.sub(r"(  - .*\n)+", rows, INVENTORY) + self.more)

    def deliver(self, name):
        """Copies a machine's bundle to it. A new machine is bought and gets its packages."""
        new = name not in self.machines
        machine = self.buy(name) if new else self.machines[name]
        self.admin.run(COPY.replace("NAME", name).replace("ADDRESS", address_of(name)))
        if new:
            machine.run((ON_ROUTER if name.startswith("router") else ON_GATEWAY)[0])
        return machine

    def collect(self, *names):
        for name in names:
            self.admin.run(COLLECT.replace("ADDRESS", address_of(name)))

    def forward(self, name):
        self.admin.run(FORWARD.replace("r1.ward.example", self.address_of(name)))

    def prepare(self, packages=ROOT / "build/deb"):
        """What the manual begins with: bare machines, and packages, certificates and an inventory."""
        for name in OTHERS:
            self.buy(name)
        self.buy_missing()
        self.pki.issue("root")
        self.pki.issue("ward", "root", "subjectAltName=DNS:ward.example", days=90)
        self.pki.issue("tls", "root", "subjectAltName=IP:10.20.0.30")
        self.pki.chain("ward", "root").rename(self.admin.home / "ward.pem")
        for path in [*(self.folder / name for name in ("ward.key", "root.pem", "tls.pem", "tls.key")),
                     *packages.glob("*.deb")]:
            shutil.copy(path, self.admin.home)
        self.write_inventory()

    def buy_missing(self):
        for name in self.names:
            if name not in self.machines:
                self.buy(name)

    def describe_bridge(self, more=""):
        """Step 1 of its page. It runs on the machine `services`."""
        self.rows.append(re.search(r"`(\{name: bridge-1.*?\})`", part_of("bridge"))[1])
        self.write_inventory()
        self.admin.put("settings/bridge.yaml", yaml_of("bridge") + more)
        self.admin.run("install -D -m 600 -t secrets/bridge-1 tls.pem tls.key")

    def describe_help_desk(self, address=None):
        """Step 1 of its page."""
        self.more = yaml_of("helpdesk").replace("}", f", address: {address}}}" if address else "}")
        self.write_inventory()
        self.pki.issue("helpdesk", "root", "subjectAltName=DNS:helpdesk.ward.example")
        for suffix in "pem", "key":
            shutil.copy(self.folder / f"helpdesk.{suffix}", self.admin.home)
        self.admin.run("\n".join(*blocks_of("helpdesk", "**1.", "**2.")))

    def give_login(self, server):
        """Step 3 of the help desk's page. Returns a function that runs a verb as maria's browser does."""
        ((command,),) = blocks_of("helpdesk", "**3.", "**4.")
        server.run(command.replace("-6", "-6 right"))

        def browse(verb, *words, password="right"):
            request = json.dumps({"verb": verb, "words": words, "options": []})
            site = "https://helpdesk.ward.example"
            return self.admin.run(f"curl -s --cacert root.pem -u maria:{password} {site}/api/run "
                                  f"-H 'Origin: {site}' -d '{request}'").stdout
        return browse

    def play(self, options="", check=0):
        """Returns the playbook's output."""
        return self.admin.run(f"{PLAY} {options} 2>&1 | tee playbook.log", check).stdout

    def apply(self, options="", check=0):
        self.buy_missing()
        assert PLAY in self.admin.run(INIT).stdout.replace("/opt/wardpost/", "/usr/")
        return self.play(options, check)

    def link(self, user):
        return re.search(r"https://ward\.example/#\S+", self.admin.run(ENROL.replace("USER", user)).stdout)[0]

    def install(self):
        """Runs every command of the installation guide, in its order. Keeps the links of alice and bob."""
        self.admin.run(TOOLS)
        self.apply()
        self.admin.run(FORWARD)
        self.links = [self.link(user) for user in ("alice", "bob")]
        self.admin.run("apt install ./wardpost-client_*.deb")
        self.enrol("switchboard")
        self.enrol("ann")
        self.enrol("ben", "--pin")

    def ask(self, words):
        """The JSON answer of a verb, through the forwarded socket."""
        return json.loads(self.admin.run(f"wardpostctl --socket admin.sock {words} --json").stdout)

    def enrol(self, user, options=""):
        self.admin.run(f"{PIN} wardpost --home {user} enrol {self.ask(f'enrol {user}')['link']} "
                       f"--device phone {options}")

    def follow(self, page, start="", end=None, names=None):
        """Runs a part of a page, with its example names replaced. Returns all output."""
        output = ""
        for place, command in commands_of(part_of(page, start, end), self.names, names):
            if place.startswith("the administrator"):
                machine = self.admin
                if PLAY in command:
                    self.buy_missing()
            else:
                machine = self.deliver(place) if "cluster install" in command else self.machines[place]
            done = machine.run(f"{command} <<<recover")
            print(f"{place}$ {command}\n{done.stdout}{done.stderr}")
            output += done.stdout
        return output

    def await_gateways(self):
        for name in self.gateways:
            ready = f"curl -sf http://{self.address_of(name)}:7491/readyz || {{ sleep 1; false; }}"
            wait_until(lambda: self.admin.run(ready, check=None).returncode == 0, 120, f"{name} to be ready")

    def await_no_alarm(self):
        def alarms():
            status = "sleep 0.5; wardpostctl cluster status --json"
            return [alarm for name in self.routers
                    for alarm in json.loads(self.machines[name].run(status).stdout)["alarms"]]
        try:
            wait_until(lambda: not alarms(), 90, "the end of all alarms")
        finally:
            print(alarms())

    def serves(self, text):
        """Every gateway is ready, and a message reaches a device with a PIN."""
        self.await_gateways()
        self.admin.run("wardpost --home ann stop; wardpost --home ben stop")  # No waiting out a back-off.
        self.admin.run(f"wardpost --home ann send ben '{text}'")
        chats = f"sleep 0.5; {PIN} wardpost --home ben chats"
        wait_until(lambda: text in self.admin.run(chats, check=None).stdout, 120, text)

    def reboot(self):
        """All routers and gateways are down at once. The gateways come back first."""
        for name in self.names:
            self.machines[name].shut_down()
        for name in self.gateways + self.routers:
            self.machines[name].power_on()
            self.machines[name].await_boot()
        self.machines[self.routers[0]].run(f"{AWAIT} --timeout 300")
        self.forward(self.routers[0])

    def journals(self):
        return "".join(f"--- {name}\n" + machine.run("journalctl -n 40 --no-pager", check=None).stdout
                       for name, machine in self.machines.items() if machine.init)

    def close(self):
        for machine in self.machines.values():
            machine.cut_power()


@contextlib.contextmanager
def new_hospital():
    """It has no machine yet. WP_IMAGE names their root directory."""
    with (tempfile.TemporaryDirectory(prefix="wardpost-install-", dir="/var/tmp") as folder,
          contextlib.closing(Lab(user_namespace=False)) as lab,
          contextlib.closing(Hospital(lab, os.environ["WP_IMAGE"], Path(folder))) as hospital):
        try:
            yield hospital
        except Exception:
            print(hospital.journals())
            raise
