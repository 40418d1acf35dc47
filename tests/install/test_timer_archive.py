"""The archive of response times under systemd, with the commands of the manual."""
import json
import re

from archives import day_write, days_ago_ms, record
from conftest import wait_until
from runbooks import part_of

from .hospital import await_output, blocks_of

ARCHIVE = "/var/lib/wardpost-router/data.archive"
COPY = "/var/lib/wardpost-backup/archive"


def command_of(heading, word):
    return " && ".join(re.findall(rf"^    ({word} .+)", part_of("report-archive", heading), re.MULTILINE))


def settled(machine, folder):
    done = machine.run(f"wardpostctl report --archive {folder} --json", check=None)  # A restore leaves a gap.
    return json.loads(done.stdout)["total"]["settled_by_sender"]


def test_archive_timer(hospital, tmp_path):
    first, second = (hospital.machines[hospital.routers[index]] for index in (0, -1))
    hospital.serves("before the archive")
    hospital.admin.run("wardpost --home ann send ben 'for the archive' --lane stat")
    page = wait_until(lambda: hospital.ask("message list --sender ann"), 60, "the STAT")[0]["id"]
    hospital.admin.run(f"wardpost --home ann close {page}")
    wait_until(lambda: hospital.ask("report")["total"]["settled_by_sender"], 60, "the close")

    first.run(f"systemctl stop wardpost-archive; rm -rf {COPY}; {command_of('# Archive', 'systemctl')}")
    early = "/run/systemd/system/wardpost-archive.timer.d/early.conf"
    first.put(early, "[Timer]\nOnActiveSec=1\nRandomizedDelaySec=0\nAccuracySec=1ms\n")
    first.run("systemctl daemon-reload; systemctl restart wardpost-archive.timer")
    await_output(first, f"ls {COPY}", ".csv")
    first.run(f"systemctl start wardpost-archive; rm {early}; systemctl daemon-reload")
    assert settled(first, ARCHIVE) == settled(first, COPY) == 1

    # A day that only a copy still has is put back on one router, and reaches another.
    day_ms = days_ago_ms(300)
    old = day_write(tmp_path, day_ms, [record(day_ms, end="closed-by-sender", ended_ms=day_ms + 1)])
    first.put(f"/root/response-times/{old.name}", old.read_text())
    stale = day_write(tmp_path, days_ago_ms(0), [])
    first.put(f"/root/response-times/{stale.name}", stale.read_text())
    first.run(" && ".join(blocks_of("report-archive", "## Copies", "\n## ")[-1]))
    assert settled(first, ARCHIVE) == 2
    second.run("systemctl start wardpost-archive")
    assert settled(second, COPY) == 2
    assert hospital.ask(f"report --since {old.stem}T00:00Z --until {old.stem}T12:00Z")["total"]["stats"] == 1
