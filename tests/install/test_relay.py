"""The help desk and an administrator reach the routers over ssh, with real accounts and sandboxes."""
import json
import time

from conftest import wait_until

from .hospital import TOOLS, address_of, blocks_of, new_hospital

(_, *ON_SERVER), DEFAULTS, ON_ROUTER, (SETTING,) = blocks_of(
    "helpdesk-by-hand", "**1. On the server", "**3.")
HOME = "/var/lib/wardpost-console"
AS_DESK = "runuser -u wardpost-console --"


def click(server, verb, *words):
    """Runs a verb as nginx does for maria. The result is empty while the console is down."""
    request = json.dumps({"verb": verb, "words": words, "options": []})
    text = server.run("runuser -u www-data -- curl -s --unix-socket /run/wardpost-console/console.sock "
                      "http://helpdesk.ward.example/api/run -H 'Origin: https://helpdesk.ward.example' "
                      f"-H 'X-Remote-User: maria' -d '{request}'", check=None).stdout
    assert "backup restore" not in text and "cluster recover" not in text
    return json.loads(text or "{}")


def router_asked(server):
    began = time.monotonic()
    result = click(server, "cluster status")
    assert result["status"] == 0, result
    print(f"{result['output'][0]['asked']} answered in {time.monotonic() - began:.2f} s")
    return result["output"][0]["asked"]


def start_console(server, *defaults):
    server.put("/etc/default/wardpost-console", "\n".join(defaults) + "\n")
    server.run("systemctl restart wardpost-console")
    wait_until(lambda: click(server, "cluster status").get("status") == 0, 60, "the console")
    for _ in range(3):
        router_asked(server)


def check_confinement(server):
    ssh = f"{AS_DESK} ssh -n r1.ward.example"
    (line,) = server.run(f"{ssh} id").stdout.splitlines()
    assert line.startswith("wardpost-relay ")
    assert "administratively prohibited" in server.run(f"{ssh} -W localhost:22", 255).stderr
    viewer = f"{AS_DESK} wardpostctl --ssh r1.ward.example"
    server.run(f"cd /; {viewer} user add nobody", 65)
    server.run(f"cd /; WARDPOST_PERSON=maria {viewer} policy set wipe_admins one", 65)


def check_failover(hospital, server):
    frozen = hospital.machines[router_asked(server)]
    frozen.run("systemctl kill --signal STOP --kill-whom main wardpost-router")
    assert frozen.name not in (router_asked(server), router_asked(server))
    frozen.run("systemctl kill --signal CONT --kill-whom main wardpost-router")
    hospital.admin.run("wardpostctl cluster await-safe --timeout 300")

    for _ in range(2):
        machine = hospital.machines[router_asked(server)]
        for other in "services", "admin":  # As after a real power cut, nothing closes their connections.
            hospital.lab.cut(other, machine.name)
        machine.cut_power()
        assert machine.name not in (router_asked(server), router_asked(server))
        hospital.admin.run("wardpostctl cluster status")
        hospital.lab.heal()
        machine.power_on()
        machine.await_boot()
        router_asked(server)
        machine.run("wardpostctl cluster await-safe --timeout 300")


def test_relay():
    with new_hospital() as hospital:
        hospital.names.remove("gateway-2")
        hospital.prepare()
        admin, server = hospital.admin, hospital.machines["services"]
        routers = [hospital.machines[name] for name in hospital.routers]
        admin.put("settings/router.yaml", SETTING)
        admin.run(TOOLS)
        hospital.apply()
        admin.run("scp -r wardpost-tools_*.deb wardpost-ca root@10.20.0.30:")
        server.run("\n".join(["apt install ./wardpost-tools_*.deb", "rm wardpost-ca/root.key", *ON_SERVER]))
        key = server.run(f"cat {HOME}/.ssh/id_ed25519.pub").stdout

        for router in routers:
            router.put("id_ed25519.pub", key)
            router.run(ON_ROUTER[0])
            without_command = server.run(f"{AS_DESK} ssh -n {address_of(router.name)} id").stdout
            assert without_command.startswith("wardpost-relay ") and "uid=" not in without_command
            router.run("\n".join(ON_ROUTER))
            router.run("useradd -m -G wardpost-admins kim; cp -r .ssh ~kim; chown -R kim ~kim")
        start_console(server, *DEFAULTS)
        check_confinement(server)
        check_failover(hospital, server)

        assert click(server, "enrol", "ann")["status"] == 0
        admin.run("wardpostctl --ssh kim@r2.ward.example user add ben")
        records = json.loads(admin.run("wardpostctl audit search --json").stdout)["records"]
        assert {"maria(wardpost-console)", "kim"} <= {row["actor"] for row in records}
        print(admin.run("wardpostctl status").stdout)

        # The playbook leaves this server alone until the inventory names it, and then adopts it.
        assert " changed=0 " in hospital.play()
        hospital.describe_help_desk("10.20.0.30")
        admin.run("sed -i 's/^[0-9.]* helpdesk/10.20.0.30 helpdesk/' /etc/hosts")
        hospital.apply()
        assert "https://ward.example/#" in hospital.give_login(server)("enrol", "ben")
        check_confinement(server)
