"""What `make install` puts on a machine: units that systemd takes, a sandbox that stays tight, users, owners of keys, and example
configurations that the programs themselves accept."""
import ctypes
import os
import re
import shutil
import subprocess

import pytest

from calls import PROBE, Call, order_text
from conftest import BUILD, ROOT, need_program, run, unavailable
from units import settings_of

ROLES = ["router", "gateway"]
SERVERS = [*ROLES, "bridge"]
# Of 10, as systemd-analyze counts; 1.7 and 1.6 when this was written. A router sees the users of the machine, to know who administers it.
# A gateway needs a capability for port 443.
EXPOSURE_MAX = {"router": 1.8, "gateway": 1.7, "bridge": 1.7}


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    """The prefix of an installation."""
    prefix = tmp_path_factory.mktemp("installed") / "usr"
    if not (ROOT / "build/web/index.html").exists():
        run(ROOT / "tools/build-web", check=0, timeout_s=600)
    if not (ROOT / "build/manual/index.html").exists():
        run(ROOT / "tools/manual/build_site.py", check=0)
    run("cmake", "--install", BUILD, "--prefix", prefix, check=0)
    return prefix


def unit_of(installed, role):
    return installed / f"lib/systemd/system/wardpost-{role}.service"


def complaints(path):
    """What systemd has against a unit."""
    done = subprocess.run([need_program("systemd-analyze"), "verify", path], capture_output=True, text=True, timeout=60)
    return [line for line in (done.stdout + done.stderr).splitlines() if path.name in line] + ([] if done.returncode == 0 else ["status"])


def need_root():
    if os.geteuid() != 0:
        unavailable("owners of files can be set by root only")


def test_everything_states_the_version_of_the_project(installed):
    """tools/build-deb takes the packages' version from wardpostctl."""
    version = re.search(r"^project\(wardpost VERSION (\d+\.\d+\.\d+) ", (ROOT / "CMakeLists.txt").read_text(), re.MULTILINE)[1]
    for name in ("wardpost-router", "wardpost-gateway", "wardpost-bridge", "wardpostctl", "wardpost", "wardpost-bench", "wardpost-check"):
        assert run(installed / "bin" / name, "--version", check=0).stdout == f"{name} {version}\n"
    titles = [page.read_text().splitlines()[0] for page in installed.glob("share/man/man?/*")]
    assert titles and all(title.endswith(f'"Wardpost {version}"') for title in titles), titles
    assert f"\nVersion: {version}\n" in (installed / "lib/pkgconfig/wardpost.pc").read_text()
    # Programs that were linked against a release look for libwardpost.so.0.
    assert (installed / "lib/libwardpost.so.0").resolve(strict=True).name == f"libwardpost.so.{version}"


def test_everything_is_in_its_place(installed):
    for name in ("lib/sysusers.d/wardpost.conf", "lib/tmpfiles.d/wardpost.conf", "share/doc/wardpost/SECURITY.md",
                 "share/doc/wardpost/examples/router.yaml", "share/doc/wardpost/examples/gateway.yaml"):
        assert (installed / name).is_file(), name
    assert sorted(path.name for path in installed.iterdir()) == ["bin", "include", "lib", "share"]


def test_the_installed_manual_has_no_broken_link(installed):
    manual = installed / "share/doc/wardpost"
    links = [page.parent / link for page in manual.rglob("*.md")
             for link in re.findall(r"\]\((?!\w+:)([^)#\s]+)", re.sub(r"(?s)(`+).*?\1", "", page.read_text()))]
    units = "".join(unit.read_text() for unit in installed.glob("lib/systemd/*/*.service"))
    links += [manual / page for page in re.findall(r"^Documentation=file:(.+)$", units, re.MULTILINE)]
    assert len(links) > 600 and [link for link in links if not link.is_file()] == []
    assert (manual / "index.html").is_file() and (installed / "share/wardpost/web/help.html").is_file()


def test_the_installed_wardpost_call_finds_its_recordings(installed):
    """It reads them all before it sees the stop."""
    with Call([installed / "lib/wardpost/wardpost-call"], order_text(kind=PROBE, to="", pbx_port=9) + b"stop\n") as call:
        assert call.finish() == ["stopped none 0"]


# A launcher for the compiler and the linker. It copies an output from the build under test instead of making
# it again, so the build system still decides which files exist.
REUSE_OUTPUT = """#!/bin/sh
for word; do
    if [ "$previous" = -o ] && [ -f "$TESTED_BUILD/$word" ]; then exec cp "$TESTED_BUILD/$word" "$word"; fi
    previous=$word
done
exec "$@"
"""


def files_below(folder):
    """Without the content hashes in the web app's file names."""
    return sorted(re.sub(r"-[0-9a-f]{16}\.", ".", str(path.relative_to(folder))) for path in folder.rglob("*"))


@pytest.mark.full
def test_make_install_in_a_fresh_source_tree(installed, tmp_path):
    """The documented commands, with nothing built before, install the same files as a complete build."""
    source, launcher = tmp_path / "source", tmp_path / "reuse-output"
    not_sources = {ROOT / name for name in (".git", "build", "playground")}
    shutil.copytree(ROOT, source, symlinks=True, ignore=lambda folder, names: [
        name for name in names if name in ("node_modules", "__pycache__") or ROOT / folder / name in not_sources])
    # The web app's downloads and compiled objects are reused too.
    shutil.copytree(ROOT / "build/wasm", source / "build/wasm", ignore=shutil.ignore_patterns("sources", "wardpost.wasm"))
    for name in ("build/wasm/sources", "client/web/node_modules"):
        (source / name).symlink_to(ROOT / name)
    launcher.write_text(REUSE_OUTPUT)
    launcher.chmod(0o755)
    environment = {"PATH": os.environ["PATH"], "WARDPOST_SETUP": "skip", "TESTED_BUILD": str(BUILD),
                   "CMAKE_C_COMPILER_LAUNCHER": str(launcher), "CMAKE_C_LINKER_LAUNCHER": str(launcher)}
    for variables, prefix in (([f"PREFIX={tmp_path}/prefix"], "prefix"),
                              (["PREFIX=/usr", f"DESTDIR={tmp_path}/package"], "package/usr"),
                              ([f"DESTDIR={tmp_path}/default"], "default/usr/local")):
        run("make", "install", *variables, check=0, cwd=source, env=environment, timeout_s=300)
        assert files_below(tmp_path / prefix) == files_below(installed)
        assert (tmp_path / prefix / "lib/libwardpost.so").is_file()
        assert (tmp_path / prefix / "share/wardpost/web/index.html").is_file()
        assert (tmp_path / prefix / "share/wardpost/console/index.html").is_file()
        run(tmp_path / prefix / "bin/wardpostctl", "--version", check=0)
    shutil.rmtree(tmp_path)  # Several hundred megabytes, which pytest would keep.


@pytest.mark.parametrize("name", ["wardpost-router", "wardpost-gateway", "wardpost-bridge", "wardpostctl", "wardpost"])
def test_programs_are_hardened(installed, name):
    """By what is in the program, not by the compiler's options: one of those once undid another."""
    told = run("readelf", "--wide", "--dynamic", "--dyn-syms", "--segments", installed / "bin" / name, check=0).stdout
    for sign in (" PIE", "BIND_NOW", "GNU_RELRO", "__stack_chk_fail", "__asan_init" if "libasan" in told else "__snprintf_chk"):
        assert sign in told, sign


@pytest.mark.full
def test_each_verb_and_option_has_its_place_in_the_manual(installed):
    for name in ("wardpost", "wardpostctl"):
        page = (installed / f"share/man/man1/{name}.1").read_text().replace("\\-", "-")
        text = run(name, "--help", check=0).stdout
        verbs = [" ".join(re.match(r"[a-z -]+?(?= [^a-z]|$|  )", entry).group().split())
                 for entry in re.findall(r"^  ([a-z].*?)(?:  .*)?$", text, re.MULTILINE)]
        assert len(verbs) >= 14
        for verb in verbs:
            assert f"\n.SS {verb}\n" in page, verb
            for option in re.findall(r"^  (--[a-z-]+)", run(name, *verb.split(), "--help", check=0).stdout, re.MULTILINE):
                assert f"\n.B {option}" in page, option
    for role in SERVERS:
        page = (installed / f"share/man/man8/wardpost-{role}.8").read_text().replace("\\-", "-")
        assert "\n.B --check-config\n" in page and f"wardpost-{role} --config FILE" in page


@pytest.mark.parametrize("line, wanted", [
    ("wardpost ve", ["verify"]),
    ("wardpost send --la", ["--lane"]),
    ("wardpost send bob --lane s", ["stat"]),
    ("wardpostctl playground st", ["start", "status"]),
    ("wardpostctl team member ", ["add", "list", "remove"]),
    ("wardpostctl node add x --end", ["--endpoint"]),
])
def test_completion(installed, line, wanted):
    """What bash offers when Tab is pressed at the end of the line."""
    program, *_ = words = line.split(" ")
    script = (f'. {installed}/share/bash-completion/completions/{program}; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); '
              f'_{program}; printf "%s\\n" "${{COMPREPLY[@]}}"')
    done = subprocess.run(["bash", "--norc", "-c", script, "bash", *words], capture_output=True, text=True, timeout=60)
    assert sorted(done.stdout.split()) == wanted, done


def test_install_into_a_folder_for_a_package(tmp_path):
    environment = {"PATH": os.environ["PATH"], "DESTDIR": str(tmp_path / "root")}
    run("cmake", "--install", BUILD, "--prefix", "/usr", check=0, env=environment)
    assert sorted(path.name for path in (tmp_path / "root").iterdir()) == ["usr"]  # nothing in /etc
    unit = (tmp_path / "root/usr/lib/systemd/system/wardpost-router.service").read_text()
    assert "ExecStart=/usr/bin/wardpost-router --config /etc/wardpost/router.yaml\n" in unit and "@WP_" not in unit


@pytest.mark.parametrize("role", SERVERS)
def test_systemd_takes_the_unit(installed, role, tmp_path):
    assert complaints(unit_of(installed, role)) == []
    broken = tmp_path / f"wardpost-{role}.service"
    broken.write_text(unit_of(installed, role).read_text().replace("WatchdogSec=", "WatchDogSec="))
    assert complaints(broken) != []


@pytest.mark.parametrize("job", ["archive", "backup", "directory", "schedules"])
def test_systemd_takes_the_timers(installed, job):
    service = unit_of(installed, job)
    assert complaints(service) == complaints(service.with_suffix(".timer")) == []


@pytest.mark.parametrize("name", ["journal@", "console", "sign-in"])
def test_systemd_takes_the_units_of_the_tools(installed, name):
    unit = unit_of(installed, name)
    done = run(need_program("systemd-analyze"), "verify", unit, check=0)
    assert f"wardpost-{name}" not in done.stdout + done.stderr  # A template is reported under an instance's name.


def test_removing_a_package_stops_every_service(installed):
    scripts = "".join(path.read_text() for path in ROOT.glob("deploy/debian/*.prerm"))
    for unit in installed.glob("lib/systemd/system/*"):
        assert unit.name.replace("@", "@*") in scripts or unit.name == "wardpost-clock-wait.service", unit.name


def test_every_program_has_a_manual_page(installed):
    assert {page.stem for page in installed.glob("share/man/man?/*")} == {path.name for path in installed.glob("bin/*")}
    assert "\n.B add ADDRESS\n" in (installed / "share/man/man8/wardpost-journal.8").read_text()


def test_systemd_takes_the_unit_of_a_person(installed, tmp_path):
    unit = installed / "lib/systemd/user/wardpost-agent.service"
    environment = {**os.environ, "HOME": str(tmp_path), "XDG_RUNTIME_DIR": str(tmp_path)}
    done = subprocess.run([need_program("systemd-analyze"), "--user", "verify", unit], capture_output=True, text=True, timeout=60, env=environment)
    assert done.returncode == 0 and unit.name not in done.stdout + done.stderr, done
    assert settings_of(unit)["ExecStart"] == [f"{installed}/bin/wardpost agent"]
    assert settings_of(unit)["Restart"] == ["on-failure"]  # `wardpost stop` holds


@pytest.mark.parametrize("role", SERVERS)
def test_the_sandbox_stays_tight(installed, role, record_property):
    done = run(need_program("systemd-analyze"), "security", "--offline=yes", "--no-pager", unit_of(installed, role), check=0)
    level = float(re.search(r"Overall exposure level for \S+: ([0-9.]+)", done.stdout).group(1))
    record_property("exposure", level)
    print(f"wardpost-{role}.service: exposure {level}")
    assert level <= EXPOSURE_MAX[role], done.stdout


@pytest.mark.parametrize("role", SERVERS)
def test_what_needs_a_person_is_not_started_again(installed, role):
    settings = settings_of(unit_of(installed, role))
    help_text = run(f"wardpost-{role}", "--help", check=0).stdout
    known = {int(code) for code in re.findall(r"\b\d+\b", help_text.split("Exit status")[1])}
    final = {int(code) for code in settings["RestartPreventExitStatus"][0].split()}
    assert settings["Restart"] == ["on-failure"] and final <= known
    # These pass, end when somebody makes room, or are mended by the next start (65: a damaged directory is set aside).
    assert {64, 78} <= final and not final & {0, 65, 69, 74, 75}
    assert int(settings["RestartSec"][0]) >= 1
    assert settings["Type"] == ["notify"] and int(settings["WatchdogSec"][0]) >= 10


def test_the_units_allow_what_the_programs_need(installed):
    """By systemd.exec(5) and systemd.special(7)."""
    gateway, router, clock = (settings_of(unit_of(installed, name)) for name in ("gateway", "router", "clock-wait"))
    assert gateway["AmbientCapabilities"] == gateway["CapabilityBoundingSet"] == ["CAP_NET_BIND_SERVICE"]
    assert "PrivateUsers" not in gateway  # It would void the capability.
    agent = settings_of(installed / "lib/systemd/user/wardpost-agent.service")
    assert not {"MemoryDenyWriteExecute", "RestrictRealtime"} & set(agent)  # The alert program would inherit them.
    assert all("wardpost-clock-wait.service" in router[key][0].split() for key in ("Wants", "After"))
    assert complaints(unit_of(installed, "clock-wait")) == [] and clock["Type"] == ["oneshot"]
    assert not {"ProtectClock", "SystemCallFilter"} & set(clock)  # They would block adjtimex.


def test_the_clock_unit_waits_for_the_kernel(installed):
    state = (ctypes.c_long * 64)()  # struct timex, whose fourth member is maxerror
    synchronized = ctypes.CDLL(None).adjtimex(state) >= 0 and state[3] < 16_000_000
    clock = settings_of(unit_of(installed, "clock-wait"))
    run(*clock["ExecStart"][0].split(), "--timeout", "1", check=0 if synchronized else int(clock["SuccessExitStatus"][0]))


def test_users_and_owners(installed, tmp_path):
    need_root()
    root = tmp_path / "root"
    (root / "etc/wardpost/bridge").mkdir(parents=True)
    keys = {"cluster.key": "router", "router.key": "router", "gateway.key": "gateway", "gateway-tls.key": "gateway",
            "bridge/lab.token": "bridge"}
    for name in keys:
        (root / "etc/wardpost" / name).write_text("")
        (root / "etc/wardpost" / name).chmod(0o644)
    for folder in ("sysusers.d", "tmpfiles.d"):
        (root / "usr/lib" / folder).mkdir(parents=True)
        shutil.copy(installed / f"lib/{folder}/wardpost.conf", root / "usr/lib" / folder)
    run(need_program("systemd-sysusers"), f"--root={root}", "wardpost.conf", check=0)
    users = {row.split(":")[0]: row.split(":") for row in (root / "etc/passwd").read_text().splitlines()}
    numbers = {int(users[f"wardpost-{role}"][2]) for role in ROLES}
    assert len(numbers) == 2 and 0 not in numbers
    assert all(row[6] == "/usr/sbin/nologin" for name, row in users.items() if name.startswith("wardpost"))
    for unit in installed.glob("lib/systemd/system/*.service"):
        assert set(settings_of(unit).get("User", [])) <= set(users), unit.name
    run(need_program("systemd-tmpfiles"), f"--root={root}", "--create", "wardpost.conf", check=0)
    for name, role in keys.items():
        info = (root / "etc/wardpost" / name).stat()
        assert (info.st_uid, info.st_mode & 0o777) == (int(users[f"wardpost-{role}"][2]), 0o600), name


@pytest.fixture
def etc(installed, tmp_path):
    """The examples with their keys in a folder of this test, as docs/operator/install.md tells to make them."""
    folder = tmp_path / "etc"
    folder.mkdir()
    (folder / "peers").mkdir()
    for name in ("router-1", "router-2", "router-3", "gateway-1", "gateway-2"):
        run("wardpostctl", "keygen", "certificate", folder / f"peers/{name}.cert", check=0)
    run("wardpostctl", "keygen", "cluster", folder / "cluster.key", check=0)
    for role in ROLES:
        (folder / f"peers/{role}-1.cert_secret").rename(folder / f"{role}.key")
    run(need_program("openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1", "-subj",
        "/CN=test", "-keyout", folder / "gateway-tls.key", "-out", folder / "gateway-tls.pem", check=0)
    for role in ROLES:
        text = (installed / f"share/doc/wardpost/examples/{role}.yaml").read_text()
        assert "/etc/wardpost/" in text
        text = text.replace("/etc/wardpost/", f"{folder}/")
        (folder / f"{role}.yaml").write_text(text)
    return folder


@pytest.mark.parametrize("role", ROLES)
def test_the_example_is_a_good_configuration(etc, role):
    assert "is valid" in run(f"wardpost-{role}", "--check-config", "--config", etc / f"{role}.yaml", check=0).stdout


@pytest.mark.parametrize("role", ROLES)
def test_the_example_as_it_lies_there_asks_for_keys(installed, role):
    example = installed / f"share/doc/wardpost/examples/{role}.yaml"
    assert "router-1.cert" in run(f"wardpost-{role}", "--check-config", "--config", example, check=78).stderr


def test_the_example_of_the_bridge_lacks_only_its_credentials(installed):
    example = installed / "share/doc/wardpost/examples/bridge.yaml"
    assert "lab.token" in run("wardpost-bridge", "--check-config", "--config", example, check=78).stderr


def test_example_and_unit_agree_on_the_folders(installed):
    for role in SERVERS:
        text = (installed / f"share/doc/wardpost/examples/{role}.yaml").read_text()
        settings = settings_of(unit_of(installed, role))
        assert f"/run/{settings['RuntimeDirectory'][0]}/admin.sock" in text
        if role == "router":
            # Below the state directory, not the directory itself: a damaged one is moved aside within its parent.
            assert f"\ndata: /var/lib/{settings['StateDirectory'][0]}/data\n" in text


# -- keys


def test_a_key_is_never_overwritten(tmp_path):
    for kind in ("cluster", "curve"):
        path = tmp_path / kind
        run("wardpostctl", "keygen", kind, path, check=0)
        before = path.read_bytes()
        assert path.stat().st_mode & 0o777 == 0o600
        assert "never overwritten" in run("wardpostctl", "keygen", kind, path, check=65).stderr
        assert path.read_bytes() == before
        run("wardpostctl", "keygen", kind, tmp_path / "nowhere" / kind, check=74)
    assert sorted(path.name for path in tmp_path.iterdir()) == ["cluster", "curve"]


def test_keys_differ_and_are_what_the_servers_read(tmp_path):
    printed = [run("wardpostctl", "keygen", "curve", tmp_path / name, check=0).stdout.strip() for name in "ab"]
    assert printed[0] != printed[1] and all(len(key) == 40 for key in printed)
    assert (tmp_path / "a").read_text().splitlines()[0] == f"public: {printed[0]}"
    ids = {run("wardpostctl", "keygen", "id", check=0).stdout.strip() for _ in range(5)}
    assert len(ids) == 5 and all(re.fullmatch("[0-9a-f]{16}", cluster_id) for cluster_id in ids)
    for name in "cd":
        run("wardpostctl", "keygen", "cluster", tmp_path / name, check=0)
        assert re.fullmatch("[0-9a-f]{64}\n", (tmp_path / name).read_text())
    assert (tmp_path / "c").read_text() != (tmp_path / "d").read_text()


# -- the operator on a machine that has no playground


def test_operator_through_the_socket_alone(shared, unique, tmp_path):
    socket = shared.node("router-1")["socket"]
    user = unique("ward")
    run("wardpostctl", "--socket", socket, "user", "add", user, check=0, cwd=tmp_path)
    made = run("wardpostctl", "--socket", socket, "device", "add", f"{user}/phone", check=0, cwd=tmp_path).stdout
    assert "cannot be shown again" in made
    assert user in run("wardpostctl", "user", "list", "--socket", socket, check=0, cwd=tmp_path).stdout
    run("wardpostctl", "--socket", socket, "device", "remove", f"{user}/phone", check=0, cwd=tmp_path)
    assert run("wardpostctl", "--socket", socket, "status", check=0, cwd=tmp_path).stdout
    assert list(tmp_path.iterdir()) == [] and not (shared.dir / "devices" / user).exists()
    done = run("wardpostctl", "--socket", tmp_path / "none.sock", "user", "list", check=69)
    assert f'cannot connect to a router at "{tmp_path}/none.sock": No such file or directory' in done.stderr and "systemctl" in done.stderr
    assert "empty" in run("wardpostctl", "--socket", "", "user", "list", check=64).stderr
