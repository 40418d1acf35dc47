"""Every released verb, flag, configuration key, policy, metric and log event still exists.

The lists come from the released programs and sources. The current programs are asked, never their sources.
"""
import itertools
import os
import re

import pytest

from conftest import need_program, run

from . import released_help
from .versions import CURRENT, SERVERS

USAGE, CONFIG = 64, 78

# A valid value for each placeholder in the help texts, a flag, or a verb's flag.
# Paths are relative to an empty folder.
SAMPLES = {
    "FORMAT": "json", "LANE": "stat", "now|oldest": "oldest", "SIGNAL": "TERM", "NAME=VALUE": "A=b",
    "USER/DEVICE": "ann/phone", "HOST:PORT": "{address}", "ENDPOINT": "tcp://{address}", "KEY": "k" * 40,
    "ID": "00c0ffee00c0ffee", "UUID": "01900000-0000-7000-8000-000000000000", "LIST": "stat", "P": "20000",
    "SHARD": "1", "SECONDS": "2", "N": "2", "M": "2", "S": "2", "W": "2", "R": "2", "BYTES": "512",
    "KIND@Ts": "kill-leader@1s", "NAME=PID": f"self={os.getpid()}", "VERSION": "5",
    "DURATION": "2h", "TIME": "2h", "STATE": "overdue", "URL": "https://{address}/", "WHO": "anyone",
    "NUMBER": "2", "NAMES": "router-2", "B": "1", "LIMIT": "10m", "WHEN": "oldest", "HOURS": "2",
    "OVERRIDE": "2", "ORDER": "dmy", "COPIES": "3", "--zone": "Europe/London",
    "--listen": "missing/console.sock", "MS": "2", "GROUP": "sender", "ROUTE:TARGET": "pager:4711",
    "--shifts": "Day 08:00-20:00", "--layout": "Date=date", "--clock-change": "after",
    "--audience": "clinical", "--after-midnight": "next-day", "MANNER": "urgent",
    "user import --layout": "Login=user", "user invite --layout": "Login=user",
    "alias import --layout": "Pager=alias",
}
# Lower bounds on what is found in the release, so that a broken pattern cannot pass for success.
MINIMUM = {"wardpostctl verbs": 121, "wardpostctl probes": 1100, "wardpost verbs": 32, "wardpost probes": 200,
           "router keys": 44, "gateway keys": 38, "bridge keys": 44, "metrics": 182, "policies": 34,
           "log events": 180}
# What a verb needs besides its arguments. With these, no command starts a process or opens a connection.
REQUIRED = {
    "playground up": ["--no-start", "--allow-volatile"],
    "playground kill": ["--node", "router-1"],
    "playground start": ["--node", "router-1"],
    "node add": ["--endpoint", SAMPLES["ENDPOINT"], "--key", SAMPLES["KEY"]],
    "gateway add": ["--key", SAMPLES["KEY"]],
    "ca init": ["--cluster", SAMPLES["ID"]],
    "ca gateways": ["--certificate", "missing"],
    "cluster recover": ["--lost", "router-2"],
    "clock wait": ["--timeout", "1"],
    "user set": ["--name", "Ann"],
    "role set": ["--name", "Cardiology"],
    "role assign": ["--until", "12h"],
    "role sync": ["--config", "missing"],
    "directory sync": ["--config", "missing"],
    "message close": ["--reason", "telephoned"],
    "ring set": ["--call", "4001"],
    "user cards": ["--replace"],
    "console --listen": ["--url", SAMPLES["URL"]],
    "console --url": ["--listen", SAMPLES["--listen"]],
    "console --self-service": ["--listen", SAMPLES["--listen"], "--url", SAMPLES["URL"]],
    "cluster status --audience": ["--check"],
    "send --manner": ["--reply-to", SAMPLES["UUID"]],
    "done --manner": [SAMPLES["UUID"], "text"],
    "relay": ["--socket", "missing"],
    "delete": ["--yes"],
    "notices": ["--as", "ann/phone"],
    "receipts": ["--as", "ann/phone"],
    "--gateway": ["--as", "ann/phone", "--secret-file", "missing"],
}
# Arguments that their placeholders do not describe. --keep needs a directory.
ARGUMENTS = {"backup create": ["."], "message close": [SAMPLES["UUID"]]}
# These select the messages for `message close`, in place of its arguments.
FILTERS = ("--user", "--team", "--to", "--sender", "--state", "--since", "--until", "--count")
MAIL_RULES = "mail_rules:\n  - {sender: hospital, action: page, subject: '{key} is DOWN'}\n"


def sample(placeholder):
    return SAMPLES.get(placeholder, "sample")


def exit_status(version, program, words, folder):
    """Runs a command where the playground is empty, and there is no home or configuration."""
    # Without this folder, wardpostctl would turn to a router that is installed on the machine.
    (folder / "playground").mkdir(parents=True)
    (folder / "ssh").symlink_to(need_program("false"))  # So that --ssh reaches no host.
    environment = {**os.environ, "HOME": str(folder), "WARDPOST_HOME": "home",
                   "PATH": f"{folder}:{os.environ['PATH']}"}
    return version.run(program, *words, check=None, cwd=folder, env=environment).returncode


@pytest.fixture
def changed_statuses(release, tmp_path, unused_address):
    """Returns the commands that exit with USAGE, as an unknown verb or flag does, or differently than before.

    The released program is run once for each verb and exit status."""
    def compare(program, commands):
        assert exit_status(CURRENT, program, [*commands[0], "--no-such-flag"], tmp_path / "control") == USAGE
        changed, confirmed = [], set()
        for number, command in enumerate(commands):
            words = [word.format(address=unused_address) for word in command]
            new = exit_status(CURRENT, program, words, tmp_path / f"new-{number}")
            outcome = (*itertools.takewhile(lambda word: not word.startswith("-"), words), new)
            if outcome in confirmed:
                continue
            # Both names have one length, since the limit on socket paths decides some statuses.
            old = exit_status(release, program, words, tmp_path / f"old-{number}")
            if new == old != USAGE:
                confirmed.add(outcome)
            else:
                changed.append(f"{words}: exit status {new}, was {old}")
        return changed

    return compare


@pytest.mark.parametrize("program", ["wardpostctl", "wardpost"])
def test_verbs_accept_their_flags(release, program, changed_statuses):
    verbs, commands = released_help.verbs(release, program), []
    # `wardpost enrol` needs a real link. The other modules run it with each of its own flags.
    for verb in (verb for verb in verbs if (program, verb) != ("wardpost", "enrol")):
        arguments = ARGUMENTS.get(verb) or map(sample, released_help.arguments(release, program, verb))
        command = [*verb.split(), *arguments, *REQUIRED.get(verb, [])]
        commands.append(command)
        for flag, value in released_help.flags(release, program, verb).items():
            words = verb.split() if flag == "--all" else command  # It stands for the argument.
            if verb == "message close" and flag in FILTERS:
                words = [*verb.split(), "--dry-run"]
            values = [SAMPLES.get(f"{verb} {flag}") or SAMPLES.get(flag) or sample(value)] if value else []
            commands.append([*words, flag, *values, *REQUIRED.get(f"{verb} {flag}", REQUIRED.get(flag, []))])
    assert len(verbs) >= MINIMUM[f"{program} verbs"]
    assert changed_statuses(program, commands) == []
    assert len(commands) >= MINIMUM[f"{program} probes"]


@pytest.mark.parametrize("program", [f"wardpost-{name}" for name in (*SERVERS, "check")])
def test_programs_without_verbs_accept_their_flags(release, program, changed_statuses):
    required = ["missing"] if program == "wardpost-check" else ["--config", "missing"]
    flags = released_help.flags(release, program)
    explained = [["explain", "missing", "--sender", "lab", *required]] if flags.pop("--sender", None) else []
    flags.pop("--rebuild", None)  # Its help says that it is not a stable interface.
    commands = [[*required, flag, *([sample(value)] if value else [])] for flag, value in flags.items()]
    assert len(commands) >= (5 if program == "wardpost-router" else 4)
    assert changed_statuses(program, commands + explained) == []


def test_the_benchmark_accepts_its_scenarios_and_flags(release, changed_statuses, tmp_path):
    """A flag is followed by --help, which ends the program before it can generate load."""
    program = "wardpost-bench"
    text = released_help.help_text(release, program, "")
    listing = text.partition("Scenarios:")[2].partition("Options:")[0]
    scenarios = re.findall(r"^  ([a-z]+) ", listing, re.MULTILINE)
    flags = released_help.flags(release, program)
    assert len(scenarios) >= 8 and len(flags) >= 27
    commands = [[scenario, "--playground", "missing"] for scenario in scenarios]
    login = tmp_path / "login"
    login.write_text("name:password\n")
    login.chmod(0o600)
    values = {flag: [sample(value)] if value else [] for flag, value in flags.items()}
    values.update({"--dialect": ["generic"], "--login": [str(login)]})
    values.update({"--persons": ["all"], "--require": ["failed:rate<0.001"]})
    commands += [["online", flag, *value, "--help"] for flag, value in values.items()]
    commands.append(["report", "missing", "-o", "page"])
    assert changed_statuses(program, commands) == []


def documented_keys(release, server):
    """Returns {key: (type or range, default)} from the table that the release generated from its parser."""
    manual = release.source("docs/**/configuration.md")
    section = manual.partition(f"## wardpost-{server}")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| `([a-z_.]+)` \| (.+?) \| (.+?) \|", section, re.MULTILINE)
    return {key: (kind, default) for key, kind, default in rows}


@pytest.mark.parametrize("server", SERVERS)
def test_configuration_keys_accept_their_values(release, make_cluster, server):
    """Tries each key with its default and the ends of its range. Required keys and lists are in the file."""
    # A bridge's check reads its credentials, which only a running cluster can issue.
    cluster = (make_cluster(release, "--bridge") if server == "bridge" else
               make_cluster(release, "--routers", "3", start=False))
    node = f"{server}-1"
    path = cluster.dir / node / f"{server}.yaml"
    original = path.read_text()
    if server == "bridge":  # A playground has no such rules.
        original += MAIL_RULES
        path.write_text(original)

    def status(version):
        return version.run(f"wardpost-{server}", "--config", path, "--check-config", check=None).returncode

    keys, refused = documented_keys(release, server), []
    assert len(keys) >= MINIMUM[f"{server} keys"] and status(CURRENT) == 0
    for key, (kind, default) in keys.items():
        values = re.findall(r"\d+|true|false", kind)
        if default != "*required*" and kind != "list":
            values.append("''" if default == "*empty*" else default.strip("`"))
        tried = re.search(rf"^ *{key.rpartition('.')[2]}:", original, re.MULTILINE)
        for value in dict.fromkeys(values):
            path.write_text(original)
            cluster.configure(node, {key: value})
            if status(CURRENT) == 0:
                tried = True
            elif status(release) == 0:
                refused.append(f"{key}: {value}")
        if not tried:
            refused.append(key)
    assert refused == []
    path.write_text(original + "no_such_key: 1\n")
    assert status(CURRENT) == CONFIG


def metric_surface(cluster, node):
    """Returns a node's metric names with their types, and its sample names with their label names."""
    page = cluster.page(node, "/metrics")[1]
    types = set(re.findall(r"^# TYPE (\S+) (\S+)", page, re.MULTILINE))
    samples = {(sample.partition("{")[0], label) for sample in cluster.metrics(node)
               for label in ["", *re.findall(r'(\w+)="', sample)]}
    return types, samples


def test_metrics_pages_and_policies_exist(release, make_cluster):
    old, new = (make_cluster(version, "--bridge") for version in (release, CURRENT))
    documented = re.findall(r"^\| `(wardpost_\w+)", release.source("docs/**/metrics.md"), re.MULTILINE)
    assert len(documented) >= MINIMUM["metrics"]
    served = set()
    for node in old.nodes():
        (old_types, old_samples), (types, samples) = metric_surface(old, node), metric_surface(new, node)
        assert old_types - types == set() and old_samples - samples == set()
        assert [new.page(node, page)[0] for page in ("/livez", "/readyz")] == [200, 200]
        served |= {name for name, _ in types}
    assert set(documented) - served == set()

    policies = old.ctl_json("policy", "list")["policies"]
    assert len(policies) >= MINIMUM["policies"]
    for row in policies:
        new.ctl("policy", "set", row["policy"], row["value"])


def constants_of(program, folder):
    """The program's read-only data. The whole file also has the names of its functions."""
    run("objcopy", "-O", "binary", "--only-section=.rodata", program, folder / "rodata", check=0)
    return (folder / "rodata").read_bytes()


def test_log_event_names_exist(release, tmp_path):
    """Most events need a fault to occur, so this looks for their names in the programs."""
    sources = release.source("**/*.c")
    names = {name.encode() + b"\0" for name in re.findall(r'wp_log\w*\([^;"]*"([a-z_]+)",', sources)}
    # A gateway never listens for nodes, so link-time optimisation drops the code of this event.
    names_of_router = {b"fabric_key_denied\0"}
    count, missing = 0, []
    for program in (*(f"wardpost-{server}" for server in SERVERS), "wardpost"):
        old, new = (constants_of(version.program(program), tmp_path) for version in (release, CURRENT))
        offered = [name for name in names if b"\0" + name in old]
        if program == "wardpost-gateway":
            offered = [name for name in offered if name not in names_of_router]
        count += len(offered)
        missing += [(program, name) for name in offered if name not in new]
    assert count >= MINIMUM["log events"]
    assert missing == []
