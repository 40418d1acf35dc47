"""The operator's manual is true: its commands are ones that the programs know, its names are those of the units."""
import functools
import re
import shlex

import pytest

from conftest import ROOT, run

NAMES = ("install", "by-hand", "helpdesk-by-hand", "machines-by-hand", "people", "import-staff", "teams",
         "integrations", "pins", "locked-out", "device-retention", "lost-phone", "leavers", "enrolment-ca",
         "maintenance", "patch-day", "debian-upgrade", "restart", "machines", "certificates", "upgrade",
         "runbooks/full-disk", "runbooks/damaged-disk", "runbooks/replicas-differ")
PAGE = "".join((ROOT / f"docs/operator/{name}.md").read_text() for name in NAMES)
KEYS = (ROOT / "docs/reference/configuration.md").read_text()


def commands():
    """Every command of the page: indented lines and spans of code."""
    text = re.sub(r"\\\n\s*", "", PAGE)
    return re.findall(r"^    ([^\s#].*)$", text, re.MULTILINE) + re.findall(r"`([a-z-]+ [^`\n]+)`", text)


def of_program(name):
    """Its words after each `name` in the page's commands, without repeats."""
    lines = [shlex.split(line.replace("runuser -u wardpost-router -- ", "").replace("runuser -u wardpost-gateway -- ", "")) for line in commands()]
    return sorted({tuple(words[1:]) for words in lines if words and words[0] == name})


@functools.cache
def help_of(*verb):
    return run("wardpostctl", *verb, "--help", check=0).stdout


def test_there_are_commands_to_check():
    assert len(of_program("wardpostctl")) >= 8 and of_program("wardpost-router") and of_program("make")


@pytest.mark.parametrize("words", of_program("wardpostctl"), ids=" ".join)
def test_the_operators_program_knows_the_command(words):
    words, options = list(words), []
    while any(word.startswith("--") for word in words):
        place = next(i for i, word in enumerate(words) if word.startswith("--"))
        options.append(words[place])
        del words[place:place + (1 if place + 1 == len(words) or words[place] in ("--json", "--wait") else 2)]
    verbs = [" ".join(line.split()) for line in help_of().splitlines()]
    verb = next((" ".join(words[:n]) for n in (3, 2, 1) if any(line.startswith(" ".join(words[:n]) + " ") for line in verbs)), None)
    assert verb, f"no such verb: {' '.join(words)}"
    text = help_of(*verb.split())
    names = text.splitlines()[0].split("wardpostctl ")[1].removeprefix(verb).replace("[OPTION]...", "").split()
    required = [name for name in names if not name.startswith("[")]
    assert len(required) <= len(words) - len(verb.split()) <= len(names), f"{verb} takes {names}"
    for option in options:
        assert f"{option} " in text, f"{verb} takes no {option}"


@pytest.mark.parametrize("program", ["wardpost-router", "wardpost-gateway"])
def test_the_servers_know_the_options(program):
    text = run(program, "--help", check=0).stdout
    for words in of_program(program):
        for option in (word for word in words if word.startswith("--")):
            assert option in text


def test_make_has_the_targets():
    makefile = (ROOT / "Makefile").read_text()
    for words in of_program("make"):
        for target in (word for word in words if "=" not in word):
            assert f"\n{target}:" in makefile
        for variable in (word.split("=")[0] for word in words if "=" in word):
            assert f"$({variable})" in makefile


def test_keys_of_the_configuration_exist():
    sections = "cluster|fabric|storage|limits|management|listen|tls"
    named = set(re.findall(rf"`((?:{sections})\.[a-z_]+)`", PAGE)) - {"cluster.key"}  # a file
    assert {"cluster.routers", "fabric.allow", "storage.disk_reserve_bytes"} <= named
    assert [key for key in sorted(named) if f"`{key}`" not in KEYS] == []


def test_units_and_files_have_their_names():
    for line in commands():
        for unit in re.findall(r"\bsystemctl .*?(wardpost\S+)", line):
            assert (ROOT / f"deploy/systemd/{unit}.service.in").exists(), line
        if line.startswith(("systemd-sysusers", "systemd-tmpfiles")):
            assert line.endswith("wardpost.conf")
    for name in re.findall(r"/usr/share/doc/wardpost/examples/(\S+)", PAGE):
        assert (ROOT / "deploy/examples" / name).exists()
    keys = set(re.findall(r"/etc/wardpost/(\S+?\.key)", PAGE))
    assert keys == set(re.findall(r"/etc/wardpost/(\S+?\.key)", (ROOT / "deploy/systemd/wardpost.tmpfiles.conf").read_text()))
