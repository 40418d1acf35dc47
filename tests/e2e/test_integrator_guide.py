"""Runs the `sh` blocks of docs/integrator, and compares each output with the `text` block that follows."""
import os
import re
import shutil

from bridges import PATIENT, Bridge
from conftest import BIN, ROOT, Playground, need_program, run, wait_until
from enrolled import enrol

GUIDE = ROOT / "docs/integrator"
EXAMPLE = re.compile(r"^```sh\n(.*?)^```\n(?:```text\n(.*?)^```\n)?", re.MULTILINE | re.DOTALL)
# Identifiers, times and durations differ from run to run.
VARIABLE = re.compile(r"[0-9a-f-]{32,36}|\d{4}-\d\d-\d\d[ T][\d:]+(?:[+-]\d{4})?|[\d.]+ ms")


def examples(page):
    return EXAMPLE.findall((GUIDE / page).read_text())


def is_shown(output, shown):
    """Whether `output` is what the page shows. A line of three dots stands for any lines."""
    parts = VARIABLE.sub("*", shown).split("...\n")
    return re.fullmatch(r"(?:.*\n)*".join(map(re.escape, parts)), VARIABLE.sub("*", output)) is not None


def test_the_examples_print_what_the_pages_show(playground_folder):
    need_program("mosquitto_pub")
    need_program("swaks")
    need_program("apprise")
    folder = playground_folder / "guide"
    folder.mkdir()
    playground = Playground(folder / "playground")
    environment = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "LC_ALL": "C.UTF-8", "no_proxy": "*"}

    def follow(commands, shown):
        output = run("bash", "-ec", commands, cwd=folder, env=environment, check=0).stdout
        assert not shown or is_shown(output, shown), f"{commands}printed\n{output}instead of\n{shown}"

    # A page may continue the examples of one that the index lists before it.
    first, *others = dict.fromkeys(re.findall(r"\]\(([\w-]+\.md)\)", (GUIDE / "README.md").read_text()))
    assert {"README.md", first, *others} == {page.name for page in GUIDE.glob("*.md")}
    assert others and all(examples(page)[0][1] for page in [first, *others])
    *first_steps, clean_up = examples(first)
    try:
        for example in first_steps:
            follow(*example)
        environment["PORT"] = playground.status()["gateway-1"]["mqtts"].rpartition(":")[2]
        Bridge(playground).configure(limits=PATIENT)
        playground.restart("bridge-1", signal="TERM")
        environment["BRIDGE"] = (playground.dir / "bridge-1/url").read_text().strip()
        environment["MLLP"] = playground.status()["bridge-1"]["mllp"].rpartition(":")[2]
        environment["SMTP"] = playground.status()["bridge-1"]["smtp"]
        environment["TOKEN"] = playground.status()["bridge-1"]["token"]
        maya = enrol(playground, folder / "maya", "maya")
        try:
            follow(*examples("README.md")[0])
            wait_until(lambda: [row["lane"] for row in maya.chat("@hospital")] == ["stat"], 60, "Maya's page")
        finally:
            maya.stop()
        for page in others:
            for example in examples(page):
                follow(*example)
        follow(*clean_up)
    finally:
        for person in ("alice", "ben"):
            run("wardpost", "--home", folder / person, "stop")
        playground.destroy(keep=True)
    shutil.rmtree(folder)
