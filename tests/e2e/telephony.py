"""Telephone systems and an SMS gateway that others wrote: Kamailio, baresip, SIPp and Kannel.

    with peers_in(folder) as peers:
        peers.kamailio()                    # the PBX, on PBX_PORT
        telephone = peers.baresip()         # behind it, with every number but BUSY
        ...                                 # call it from a program started with peers.inside(...)
        telephone.heard(), telephone.press("1")

baresip and Kannel open wildcard sockets, so the peers run on one machine of a netns.Lab, where they use fixed
ports of 127.0.0.1. A test that has a lab with a bridge in it uses Peers(lab, machine, folder) instead.
"""
import array
import contextlib
import glob
import json
import pathlib
import re
import subprocess

from calls import AUDIO, PATIENCE_S
from conftest import need_program, wait_until
from netns import make_lab

PBX_PORT, TELEPHONE_PORT, CONTROL_PORT, SMS_PORT = 29060, 29070, 29044, 29603
USERNAME, PASSWORD, REALM = "wardpost", "s3cret", "pbx.test"
BUSY = "4860"
SCENARIOS = pathlib.Path(__file__).parent / "sipp"

MODULES = "tm sl rr pv xlog textops siputils auth".split()
KAMAILIO = """\
children=1
dns=no
rev_dns=no
auto_aliases=no
disable_tcp=yes
listen=udp:127.0.0.1:{port}
{modules}
modparam("auth", "qop", "auth")
modparam("auth", "algorithm", "{algorithm}")
request_route {{
  xlog("L_ERR", "$mb\\n");
  if (is_method("CANCEL")) {{ if (t_check_trans()) t_relay(); exit; }}
  if (has_totag()) {{ if (loose_route() || t_check_trans()) t_relay(); exit; }}
  if (!pv_proxy_authenticate("{realm}", "{password}", "0")) {{ proxy_challenge("{realm}", "1"); exit; }}
  consume_credentials();
  if (is_method("OPTIONS")) {{ sl_send_reply("200", "OK"); exit; }}
  if ($rU == "{busy}") {{ sl_send_reply("486", "Busy Here"); exit; }}
  remove_hf("Route");
  record_route();
  $ru = "sip:4711@127.0.0.1:{telephone}";
  t_relay();
}}
"""

BARESIP = """\
sip_listen 127.0.0.1:{port}
net_interface 127.0.0.1
rtp_ports 29300-29400
jitter_buffer_delay 0-0
audio_source aufile,{folder}/silence.wav
audio_player aubridge,x
audio_alert aubridge,y
module_path {modules}
module g711.so
module aufile.so
module aubridge.so
module sndfile.so
module_tmp account.so
module_app menu.so
module_app ctrl_tcp.so
ctrl_tcp_listen 127.0.0.1:{control}
snd_path {folder}
"""

KANNEL = f"""\
group = core
admin-port = 29600
admin-interface = 127.0.0.1
admin-password = x
smsbox-port = 29601
box-allow-ip = 127.0.0.1

group = smsc
smsc = fake
port = 29602
connect-allow-ip = 127.0.0.1

group = smsbox
bearerbox-host = 127.0.0.1
sendsms-port = {SMS_PORT}
sendsms-interface = 127.0.0.1

group = sendsms-user
username = {USERNAME}
password = {PASSWORD}
"""
# A route of the bridge's ring section, whose credentials file is "login".
KANNEL_ROUTE = {
    "name": "sms", "method": "GET", "credentials_file": "login", "expect": "0: Accepted",
    "url": f"http://127.0.0.1:{SMS_PORT}/cgi-bin/sendsms"
           "?username={username}&password={password}&from=4999&to={to}&text={text}"}


def program(name, *folders):
    """Debian keeps some of them outside a user's PATH."""
    paths = [path for folder in folders for path in glob.glob(f"{folder}/{name}")]
    return paths[0] if paths else need_program(name)


def fingerprints(suffix):
    """For each recording, its loudest 10 ms that no other has, as sox decodes them."""
    paths = sorted(AUDIO.glob(f"*.{suffix}"))
    decoded = subprocess.run(
        [need_program("sox"), "-r", "8000", "-c", "1", "-t", suffix, "-", "-t", "s16", "-"], check=True,
        input=b"".join(path.read_bytes() for path in paths), capture_output=True).stdout
    found, start = {}, 0
    for path in paths:
        samples = array.array("h", decoded[start:start + 2 * path.stat().st_size])
        start += 2 * len(samples)
        windows = (samples[at:at + 80] for at in range(0, len(samples) - 80, 80))
        loudest = (window.tobytes() for window in sorted(windows, key=lambda window: -sum(map(abs, window))))
        found[path.stem] = next(sound for sound in loudest if decoded.count(sound) == 1)
    return found


class Telephone:
    """A baresip that records what it hears."""

    def __init__(self, machine, folder, suffix):
        self.folder, self.fingerprints = folder, fingerprints(suffix)
        self.control = machine.connect("127.0.0.1", CONTROL_PORT)
        self.control.settimeout(PATIENCE_S)
        self.reports = b""

    def press(self, key):
        command = json.dumps({"command": "sndcode", "params": key})
        self.control.sendall(f"{len(command)}:{command},".encode())

    def await_event(self, name):
        """Waits for the next event of this type, such as CALL_INCOMING or CALL_CLOSED."""
        wanted = f'"{name}"'.encode()
        while wanted not in self.reports:
            data = self.control.recv(4096)
            assert data, "baresip has ended"
            self.reports += data
        self.reports = self.reports.partition(wanted)[2]

    def heard(self):
        """The names of the recordings in the audio of its calls so far, in order."""
        audio = b"".join(path.read_bytes() for path in sorted(self.folder.glob("dump-*-dec.wav")))
        return [name for _, name in sorted((match.start(), name) for name, sound in self.fingerprints.items()
                                           for match in re.finditer(re.escape(sound), audio))]


class Peers:
    def __init__(self, lab, machine, folder):
        self.lab, self.machine, self.folder = lab, lab.machines[machine], folder
        self.telephones = []

    def inside(self, *words):
        """The command line that runs a program on the peers' machine."""
        return [*self.machine.enter(self.lab.user_namespace), *map(str, words)]

    def log(self, name):
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def is_listening(self, protocol, port):
        table = pathlib.Path(f"/proc/{self.machine.holder.pid}/net/{protocol}").read_text()
        return re.search(rf":{port:04X} 0+:0000 ", table)

    def start(self, name, words, protocol=None, port=None):
        """Waits until it listens. It has a PID namespace, so that its children end with it."""
        process = self.lab.start(self.machine.name, ["unshare", "--pid", "--fork", "--kill-child", *words],
                                 self.folder / f"{name}.log", {"HOME": self.folder})
        if port:
            wait_until(lambda: process.poll() is not None or self.is_listening(protocol, port), 30,
                       f"the start of {name}")
            assert process.poll() is None, self.log(name)
        return process

    def kamailio(self, algorithm="MD5"):
        modules = "\n".join(f'loadmodule "{name}.so"' for name in MODULES)
        config = self.folder / "kamailio.cfg"
        config.write_text(KAMAILIO.format(port=PBX_PORT, modules=modules, algorithm=algorithm, realm=REALM,
                                          password=PASSWORD, busy=BUSY, telephone=TELEPHONE_PORT))
        return self.start("kamailio", [
            program("kamailio", "/usr/sbin"), "-f", config, "-DD", "-E", "-m", "16", "-M", "4",
            "-Y", self.folder, "-w", self.folder], "udp", PBX_PORT)

    def baresip(self, answers=True, codec="PCMA"):
        baresip, folder = need_program("baresip"), self.folder / "baresip"
        modules = glob.glob("/usr/lib/baresip/modules") + glob.glob("/usr/lib/*/baresip/modules")
        folder.mkdir()
        (folder / "config").write_text(
            BARESIP.format(port=TELEPHONE_PORT, control=CONTROL_PORT, folder=folder, modules=modules[0]))
        options = f"regint=0;audio_codecs={codec};answermode={'auto' if answers else 'manual'}"
        (folder / "accounts").write_text(f"<sip:4711@127.0.0.1>;{options}\n")
        subprocess.run([need_program("sox"), "-D", "-n", "-r", "8000", "-c", "1", "-b", "16",
                        folder / "silence.wav", "trim", "0", "120"], check=True)
        self.start("baresip", [baresip, "-f", folder, "-4"], "tcp", CONTROL_PORT)
        self.telephones.append(Telephone(self.machine, folder, {"PCMA": "al", "PCMU": "ul"}[codec]))
        return self.telephones[-1]

    def sipp(self, scenario, protocol="udp", port=PBX_PORT):
        """Plays one call of a file in sipp/. The process exits with 0 if the call went as the file says."""
        name = f"sipp-{port}"
        return self.start(name, [
            need_program("sipp"), "-sf", SCENARIOS / f"{scenario}.xml", "-t", f"{protocol[0]}1", "-m", "1",
            "-i", "127.0.0.1", "-p", port, "-mi", "127.0.0.1", "-mp", port + 400, "-ci", "127.0.0.1",
            "-nostdin", "-trace_msg", "-message_file", self.folder / f"{name}-messages.log"], protocol, port)

    def kannel(self):
        """Without kannel_link, it queues messages."""
        config = self.folder / "kannel.conf"
        config.write_text(KANNEL)
        self.start("bearerbox", [program("bearerbox", "/usr/sbin"), config], "tcp", 29601)
        self.start("smsbox", [program("smsbox", "/usr/sbin"), config], "tcp", SMS_PORT)
        wait_until(lambda: "Connected to bearerbox" in self.log("smsbox"), 30, "smsbox's link")

    def kannel_link(self):
        fakesmsc = program("fakesmsc", "/usr/lib/kannel/test", "/usr/lib/*/kannel/test")
        self.start("fakesmsc", [fakesmsc, "-H", "127.0.0.1", "-r", "29602", "-m", "0", "1 2 text x"])
        wait_until(lambda: "Fakesmsc client connected" in self.log("bearerbox"), 30, "the link")

    def messages(self):
        """Each SMS that has left Kannel, as (from, to, text)."""
        return re.findall(r"Got message \d+: <(\S+) (\S+) text (.*)>", self.log("fakesmsc"))

    def close(self):
        for telephone in self.telephones:
            telephone.control.close()


@contextlib.contextmanager
def peers_in(folder):
    with contextlib.closing(make_lab()) as lab:
        lab.machine("pbx", "10.77.0.1")
        with contextlib.closing(Peers(lab, "pbx", folder)) as peers:
            yield peers
