"""The playbook changes clusters that are in use. Each stage has its own machines."""
import contextlib
import http.client
import json
import re
import shutil
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from conftest import ROOT, run, wait_until

from .hospital import (AWAIT, BALANCE, FORWARD, INIT, ON_GATEWAY, ON_ROUTER, PLAY, PREPARE, TEST_PAGE, TOOLS,
                       await_output, blocks_of, new_hospital, yaml_of)


@contextlib.contextmanager
def load(hospital, label, lane=None, pause_s=0.1, outage_s=60):
    """The laboratory sends pages, and repeats as integrators are told to. Each must arrive exactly once."""
    token = hospital.machines["services"].run("cat /etc/wardpost/bridge/lab.token").stdout.strip()
    tls = ssl.create_default_context(cafile=hospital.folder / "root.pem")
    stop, delays = threading.Event(), {}

    def accepted(text):
        with contextlib.closing(http.client.HTTPConnection("10.20.0.30")) as bridge:
            try:
                bridge.sock = tls.wrap_socket(hospital.admin.network.connect(bridge.host, 8444),
                                              server_hostname=bridge.host)
                bridge.sock.settimeout(10)
                page = {"to": "switchboard", "text": text, **({"lane": lane} if lane else {})}
                bridge.request("POST", "/v1/messages", json.dumps(page),
                               {"Authorization": f"Bearer {token}", "Idempotency-Key": text})
                status = bridge.getresponse().status
            except (OSError, http.client.HTTPException):
                return False
        if status not in (200, 429, 503):
            raise RuntimeError(f"{text} was refused with {status}")
        return status == 200

    def send():
        while not stop.wait(pause_s):
            text, start = f"{label}-{len(delays)}", time.monotonic()
            wait_until(lambda: accepted(text), outage_s, f"the acceptance of {text}")
            delays[text] = time.monotonic() - start

    def received():
        history = hospital.admin.run("sleep 1; wardpost --home switchboard history lab --count 100000")
        return re.findall(rf"{label}-\d+", history.stdout)

    with ThreadPoolExecutor() as pool:
        sender = pool.submit(send)
        try:
            yield
        finally:
            stop.set()
        sender.result()
    wait_until(lambda: set(received()) == set(delays), 120, "every page")
    assert len(received()) == len(delays) > 20
    print(f"{label}: {len(delays)} pages, the slowest accepted after {max(delays.values()):.1f} s")


def processes(hospital):
    show = "systemctl show --property MainPID wardpost-router wardpost-gateway wardpost-bridge"
    return {name: machine.run(show).stdout for name, machine in hospital.machines.items()}


def state(hospital):
    files = "find /etc /var/lib/dpkg/status -type f ! -empty -exec cksum {} + | sort | cksum"
    return processes(hospital), [machine.run(files).stdout for machine in hospital.machines.values()]


def assert_no_change(hospital, options="", check=0):
    before = state(hospital)
    told = hospital.apply(options, check)
    assert state(hospital) == before
    return told


def assert_no_key_left(hospital, told):
    """Looks for secrets in the output, the journals and the places for temporary files."""
    keys = hospital.admin.run("cat secrets/bridge/lab.token wardpost-cluster/keys/cluster.key; echo; "
                              "sed -sn 3p ward.key tls.key; "
                              "grep -h secret-key wardpost-cluster/keys/*_secret | cut -d'\"' -f2; "
                              "base64 secrets/bridge/lab.token | sed -n 1p; "
                              "base64 wardpost-cluster/router-1.bundle | sed -n 1p").stdout.split()
    keys += hospital.machines["services"].run("cat /etc/wardpost/bridge/*.secret").stdout.split()
    assert len(keys) >= 10 and not [key for key in keys if key in told]
    for name, machine in hospital.machines.items():
        places = "/tmp /var/tmp /run /var/cache /var/log /root" + ("/.ansible" if name == "admin" else "")
        machine.put("/opt/keys", "\n".join(keys))
        found = machine.run(f"find {places} -name 'AnsiballZ_command*' -o -name '*.bundle'; "
                            f"journalctl --all | grep -rlsFf /opt/keys - {places}", check=None)
        assert found.stdout == "", name


def members(hospital):
    status = hospital.ask("cluster status")
    return status["replication"], [row["node"] for row in status["nodes"] if row["state"] != "removed"]


def test_pilot():
    with new_hospital() as hospital:
        hospital.names = ["router-1", "gateway-1"]
        hospital.rows = ["{name: gateway-2, role: gateway, address: r1.ward.example}"]
        hospital.prepare()
        hospital.describe_bridge()
        admin, first = hospital.admin, hospital.machines["router-1"]

        # The six commands are TOOLS, INIT, PLAY, FORWARD, ENROL and TEST_PAGE. The terminal is the phone.
        admin.run(TOOLS)
        assert "would install the packages" in assert_no_change(hospital, "--check")
        told = hospital.play("-vvv --diff")
        admin.run(FORWARD)
        admin.run("apt install ./wardpost-client_*.deb; "
                  f"wardpost --home switchboard enrol '{hospital.link('switchboard')}'")
        assert '"state":"accepted"' in admin.run(TEST_PAGE).stdout
        await_output(admin, "wardpost --home switchboard chats", "Test page")
        assert_no_key_left(hospital, told)
        with load(hospital, "again"):
            assert " changed=0 " in assert_no_change(hospital)

        hospital.write_inventory(new=["router-2", "router-3"])
        hospital.buy_missing()
        assert "-e copies=3" in assert_no_change(hospital, check=2)
        with load(hospital, "growth"):
            # The run is killed between the first router's new bundle and its restart.
            pid = first.unit("wardpost-router", "MainPID")
            admin.run(f"systemd-run --unit play --same-dir -E LANG=C.UTF-8 {PLAY} -e copies=3")
            config = first.folder / "upper/etc/wardpost/router.yaml"
            wait_until(lambda: "join: true" in config.read_text(), 600, "the first router's new bundle")
            admin.run("systemctl kill --signal KILL play")
            assert members(hospital) == (3, hospital.routers)
            assert first.unit("wardpost-router", "MainPID") == pid
            assert_no_key_left(hospital, "")
            admin.run("\n".join(*blocks_of("machines", "## Grow a pilot", "\n## ")))
            assert first.unit("wardpost-router", "MainPID") != pid

        hospital.write_inventory(without=["router-1"], new=["router-4"])
        hospital.buy_missing()
        hospital.forward("router-2")
        assert "-e remove=router-1" in assert_no_change(hospital, check=2)
        with load(hospital, "replacement"):
            admin.run("\n".join(*blocks_of("machines", "## Replace a router", "\n## ")))
        assert members(hospital) == (3, hospital.routers)
        assert not (first.disk / "data.vault").exists()
        first.run("test ! -e /etc/wardpost/cluster.key; systemctl is-active wardpost-gateway")

        hospital.pki.issue("renewed", "root", "subjectAltName=DNS:ward.example", days=180)
        hospital.pki.chain("renewed", "root").rename(admin.home / "ward.pem")
        shutil.copy(hospital.folder / "renewed.key", admin.home / "ward.key")
        before = processes(hospital)
        told = assert_no_change(hospital, "--check")
        assert "would reload" in told and "would restart" not in told
        hospital.play()
        await_output(admin, "openssl s_client -connect 10.20.0.11:443", "renewed")
        assert processes(hospital) == before


def released_packages(folder):
    """Today's packages with the version and programs of 0.3.0, and without the playbook."""
    for package in (ROOT / "build/deb").glob("wardpost-*.deb"):
        name, version, _ = package.name.split("_")
        tree = folder / name
        run("dpkg-deb", "--raw-extract", package, tree, check=0)
        control = tree / "DEBIAN/control"
        control.write_text(control.read_text().replace(version, "0.3.0"))
        for program in (ROOT / "build/released-0.3.0/bin").iterdir():
            if (tree / "usr/bin" / program.name).exists():
                shutil.copy(program, tree / "usr/bin")
        for later in ("usr/share/wardpost/ansible", "usr/lib/wardpost"):
            shutil.rmtree(tree / later, ignore_errors=True)
        run("dpkg-deb", "-Znone", "--build", tree, folder, check=0)
    shutil.copy(*(ROOT / "build/deb").glob("libraft*.deb"), folder)
    return folder


def install_by_hand(hospital):
    admin = hospital.admin
    admin.run("sed -i '/^last_resort/d; /^manage_haproxy/d' inventory.yaml; rm -r secrets")
    admin.run("sed -i /^time_zone/d settings/bridge.yaml")  # 0.3.0 does not know this key.
    admin.run("\n".join(PREPARE))
    for name in hospital.names:
        commands = ON_ROUTER if name in hospital.routers else ON_GATEWAY
        hospital.deliver(name).run("\n".join(commands).replace("NAME", name))
    admin.run(BALANCE)
    hospital.machines["router-2"].run(AWAIT)
    hospital.collect(*hospital.routers)
    admin.run(FORWARD)
    prepare, install = blocks_of("by-hand", "## Install a bridge", "\n## ")
    # The tools of 0.3.0 reach a router only through the tunnel.
    admin.run("\n".join(prepare).replace("wardpostctl bridge", "wardpostctl --socket admin.sock bridge"))
    hospital.machines["services"].run("\n".join(install))
    hospital.await_gateways()
    admin.run("apt install ./wardpost-client_*.deb")
    hospital.enrol("switchboard")


def test_upgrade(tmp_path):
    def versions():
        status = hospital.ask("cluster status")
        return status["feature_level"], {row["version"] for row in status["nodes"] + status["gateways"]}

    with new_hospital() as hospital:
        hospital.prepare(released_packages(tmp_path))
        hospital.describe_bridge()
        install_by_hand(hospital)
        admin, bridge = hospital.admin, hospital.machines["services"]
        assert versions() == (3, {"0.3.0"})
        credentials = bridge.run("cksum /etc/wardpost/bridge/*").stdout
        admin.run("rm *.deb")
        for package in (ROOT / "build/deb").glob("*.deb"):
            shutil.copy(package, admin.home)
        (tools,), apply = blocks_of("upgrade", "## Steps", "**3.")
        assert apply == [INIT, PLAY]
        admin.run(tools)
        version = admin.run("wardpostctl --version").stdout.split()[1]
        assert "-e downtime=true" in hospital.apply(check=None)
        assert "would stop" in assert_no_change(hospital, "--check -e downtime=true")
        with load(hospital, "upgrade", outage_s=600):
            hospital.apply("-e downtime=true")
            admin.run("apt install ./wardpost-client_*.deb; wardpost --home switchboard stop")
        assert versions() == (7, {version})
        pid = bridge.unit("wardpost-bridge", "MainPID")
        assert version in bridge.run(f"/proc/{pid}/exe --version").stdout
        assert bridge.run("cksum /etc/wardpost/bridge/*").stdout == credentials


def test_sign_in():
    key, name = "3f2504e0-4f89-41d3-9a0c-0305e82c3301", "sign-in.ward.example"
    with new_hospital() as hospital:
        hospital.names = ["router-1", "gateway-1"]
        hospital.prepare()
        admin, server = hospital.admin, hospital.machines["services"]
        hospital.pki.issue("sign-in", "root", f"subjectAltName=DNS:{name}")
        for suffix in "pem", "key":
            shutil.copy(hospital.folder / f"sign-in.{suffix}", admin.home)
        admin.run(f"echo 10.20.0.30 {name} >>/etc/hosts; echo 'Secret~of.the_client' >client-secret")
        with open(admin.home / "inventory.yaml", "a") as inventory:
            inventory.write(yaml_of("sign-in"))
        (secrets,) = blocks_of("sign-in", "**3.", "**4.")
        admin.run("\n".join([TOOLS, *secrets]))
        told = hospital.apply("-vvv --diff")
        assert "Secret~of" not in told
        assert " changed=0 " in assert_no_change(hospital)
        copied = server.run("ls /var/lib/wardpost-sign-in/ca").stdout.split()
        assert "issuer.key" in copied and "root.key" not in copied

        browse = f"curl -si --cacert root.pem https://{name}"
        assert "text/css" in admin.run(f"{browse}/style.css").stdout
        assert f"Location: https://{name}/shift" in admin.run(f"{browse}/?shared=1").stdout
        assert name in admin.run("curl -s --cacert root.pem https://ward.example/config.json").stdout

        admin.run(FORWARD)
        admin.run(f"curl -sf --unix-socket admin.sock http://-/v1/users/switchboard/directory "
                  f"""-d '{{"key": "{key}"}}'""")
        admin.run("wardpostctl --socket admin.sock policy set history_hours 72")
        assert "install /var/lib/wardpost-sign-in/ca/history.key" in hospital.play()
        as_apache = ("runuser -u www-data -- curl -si --unix-socket /run/wardpost-sign-in/sign-in.sock "
                     f"-X POST http://{name}/add -H 'Origin: https://{name}' -H 'X-Directory-Key: {key}' "
                     "-H X-Auth-Time:$EPOCHSECONDS -H X-Token-Time:$EPOCHSECONDS")
        await_output(server, as_apache, "Location: https://ward.example/#")
        assert hospital.ask("audit search --actor 'switchboard(wardpost-sign-in)'")["records"]
        assert server.run(as_apache.replace("www-data", "nobody"), check=None).returncode == 7

        admin.run("echo Another >secrets/sign-in/client-secret; rm wardpost-ca/history.key")
        assert "would install /etc/wardpost/sign-in/secrets.conf" in assert_no_change(hospital, "--check")
        assert "restart apache2" in hospital.play()
        server.run("test ! -e /var/lib/wardpost-sign-in/ca/history.key")

        hospital.write_inventory()
        assert "erase its disks" in hospital.apply()
        await_output(server, as_apache, "Service unavailable")
