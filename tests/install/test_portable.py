"""A hospital runs the tarball on machines that have none of Wardpost's libraries, and Python 3.9.

All are Debian 13. Some are changed to look to the playbook like Ubuntu, and some like RHEL, with a real dnf.
The stages share the machines, and run in this order."""
import re
import shutil

import pytest

from conftest import ROOT

from .hospital import DESK, FORWARD, await_output, blocks_of, new_hospital
from .test_playbook import assert_no_change, load, processes
from .test_year import OFFER_UPDATE, patch

AS_UBUNTU = "echo trixie/sid >/etc/debian_version; mkdir -p /etc/needrestart/conf.d"
# nginx comes back from the machine's dnf repository, with RHEL's account.
AS_RHEL = """mkdir -p /srv/nginx /etc/yum.repos.d; cd /srv
mv /usr/sbin/nginx nginx/; sed -i 's/^user .*/user nginx;/' /etc/nginx/nginx.conf; useradd --system nginx
rm /etc/debian_version /usr/bin/apt* /usr/bin/dpkg*
journalctl --relinquish-var; rm -r /var/log/journal
build() {
    printf '%s\\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: -' 'License: -' 'BuildArch: noarch' \\
        '%description' '%post -p <lua>' "$3" '%files' >spec
    rpmbuild --quiet -bb --define '_rpmdir /srv/updates' spec
}
echo '%_dbpath /var/lib/rpm' | install -D /dev/stdin /etc/rpm/macros.dbpath
build nginx 1 'os.rename("/srv/nginx/nginx", "/usr/sbin/nginx")'
build fix 1; rpm --install updates/noarch/fix-1-*; build fix 2
createrepo_c --quiet updates
echo 9 | install -D /dev/stdin /etc/dnf/vars/releasever
printf '%s\\n' [updates] baseurl=file:///srv/updates gpgcheck=0 >/etc/yum.repos.d/updates.repo
"""
LIKE_RHEL = ("router-2", "gateway-2", "desk")


def install_tools(admin):
    """Runs the manual's commands for the newest tarball."""
    version = max(admin.home.glob("wardpost-*.tar.gz")).name.split("-")[1]
    (commands,) = blocks_of("portable", "### Install a cluster", "### The")
    admin.run("\n".join(commands).replace("VERSION", version))


@pytest.fixture(scope="module")
def installed():
    with new_hospital() as hospital:
        hospital.prepare(ROOT / "build/portable")
        hospital.buy("desk", DESK)
        hospital.describe_bridge()
        hospital.describe_help_desk()
        for name, machine in hospital.machines.items():
            assert machine.run("/usr/bin/python3 --version").stdout.startswith("Python 3.9.")
            if name in LIKE_RHEL:
                machine.run(AS_RHEL)
            elif name.endswith("-1"):
                machine.run(AS_UBUNTU)
        hospital.admin.run("rm /usr/bin/dpkg*")
        shutil.copy(*(ROOT / "build/portable").glob("*.tar.gz"), hospital.admin.home)
        install_tools(hospital.admin)
        assert "would install the tarball" in assert_no_change(hospital, "--check")
        print(hospital.apply())
        hospital.admin.run(FORWARD)
        for user in "switchboard", "ann":
            hospital.enrol(user)
        hospital.enrol("ben", "--pin")
        yield hospital


def test_installation(hospital):
    hospital.serves("from the tarball")
    hospital.await_no_alarm()
    told = assert_no_change(hospital)
    assert " changed=0 " in told and "WARDPOST OK" in told
    ubuntu = hospital.machines["router-1"]
    ubuntu.run("perl -e 'do q(/etc/needrestart/conf.d/wardpost.conf); "
               "exit !grep q(wardpost-router.service) =~ $_, keys %{$nrconf{override_rc}}'")
    ubuntu.run("grep '\"/usr/bin/wardpost-journal serve' /var/lib/wardpost-journal/.ssh/authorized_keys")
    bundle = ubuntu.run("wardpostctl support-bundle --out bundle.txt >&2; cat bundle.txt")
    assert "Missing" not in bundle.stderr
    assert all(text in bundle.stdout for text in ("wardpost-backup.timer", "libzmq", "level=info"))
    for name in hospital.names:
        pid = hospital.machines[name].unit(f"wardpost-{name.split('-')[0]}", "MainPID")
        maps = hospital.machines[name].run(f"cat /proc/{pid}/maps").stdout
        libraries = set(re.findall(r"/\S+\.so\S*", maps))
        assert any("libzmq" in path for path in libraries)
        glibc = r"/(ld-linux|lib(c|m|dl|rt|pthread|resolv)\.so|libnss_|gconv/)"
        assert [path for path in libraries if not re.search(f"^/opt/wardpost/|{glibc}", path)] == []


def test_help_desk(hospital):
    server = hospital.machines["desk"]
    browse = hospital.give_login(server)
    assert "https://ward.example/#" in browse("enrol", "ann")
    assert "401" in browse("enrol", "ann", password="wrong")
    assert hospital.ask("audit search --actor 'maria(wardpost-console)'")["records"]
    assert server.unit("wardpost-console", "Group") == "nginx"
    assert "root.key" not in server.run("ls /var/lib/wardpost-console/ca").stdout

    server.run("rm /var/lib/wardpost-*/key.pub")  # As when an administrator leaves.
    assert hospital.play().count("admit the help desk\"") >= 3
    assert "https://ward.example/#" in browse("enrol", "ann")


def test_upgrade(hospital):
    """The next build differs only in its version."""
    admin, before = hospital.admin, processes(hospital)
    admin.run("old=$(cat wardpost-*/VERSION); "
              "new=${old%+*}+30000101.000000; mv wardpost-$old wardpost-$new; "
              "cd wardpost-$new; echo $new >VERSION; "
              "sums=$(cut -c67- SHA256SUMS | xargs -d '\\n' sha256sum); echo \"$sums\" >SHA256SUMS; cd ..; "
              "tar -cf wardpost-$new-linux-x86_64.tar.gz -I 'gzip -1' wardpost-$new; rm -r wardpost-$new")
    install_tools(admin)
    with load(hospital, "upgrade", "stat", pause_s=2):
        hospital.apply()
    after = processes(hospital)
    assert {name for name in after if after[name] != before[name]} == {*hospital.names, "services"}


def test_patch_day(hospital):
    servers = [*hospital.routers, *hospital.gateways, "services"]
    for name in set(servers) - set(LIKE_RHEL):
        hospital.machines[name].run(OFFER_UPDATE)
    rhel = hospital.machines["router-2"]
    with load(hospital, "patch", "stat", pause_s=2):
        rhel.run("mv /etc/yum.repos.d/updates.repo .")
        assert patch(hospital, check=2) == servers[:1]
        hospital.admin.run("grep 'no enabled repository' playbook.log")
        rhel.run("mv updates.repo /etc/yum.repos.d")
        assert patch(hospital, check=0) == servers[1:]
    assert rhel.run("rpm --query fix").stdout == "fix-2-1.noarch\n"
    assert patch(hospital, check=0) == []
    assert "wardpost-router" in rhel.run("journalctl --boot -1").stdout


def test_the_run_ends_with_the_alarms(hospital):
    hospital.pki.issue("expiring", "root", "subjectAltName=DNS:ward.example", days=2)
    hospital.pki.chain("expiring", "root").rename(hospital.admin.home / "ward.pem")
    shutil.copy(hospital.folder / "expiring.key", hospital.admin.home / "ward.key")
    hospital.apply()
    await_output(hospital.machines["router-1"], "wardpostctl cluster status", "certificate")
    ending = hospital.play().rpartition("TASK [")[2]
    assert "certificate" in ending and "WARDPOST OK" not in ending
