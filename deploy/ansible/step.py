"""What all steps on a machine share: running programs, and reporting and making changes."""
from __future__ import annotations

import base64
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any


class Failure(Exception):
    """Its text is for the operator."""


def say(text: str) -> None:
    print(text.strip(), file=sys.stderr)


def attempt(*words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(words, input=stdin, capture_output=True, text=True, errors="replace", cwd="/")


def run(*words: str, stdin: str = "") -> str:
    done = attempt(*words, stdin=stdin)
    if done.returncode != 0:
        raise Failure(f"{' '.join(words)} failed: {done.stderr}")
    return done.stdout


def wait(condition: Callable[[], bool], timeout_s: float, pause_s: float = 0.5) -> bool:
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(pause_s)
    return True


def read(path: Path) -> str:
    return path.read_text(errors="replace") if os.access(path, os.R_OK) else ""


def is_running(unit: str) -> bool:
    return attempt("systemctl", "is-active", unit).returncode == 0


def has_selinux() -> bool:
    return bool(shutil.which("selinuxenabled")) and attempt("selinuxenabled").returncode == 0


def file_write(path: Path, content: bytes, owner: str, mode: int = 0o600) -> None:
    """The file has no name until it is complete."""
    folder = os.open(path.parent, os.O_RDONLY)
    with open(os.open(path.parent, os.O_TMPFILE | os.O_WRONLY, 0o600), "wb", buffering=0) as file:
        unnamed = f"/proc/self/fd/{file.fileno()}"
        file.write(content)
        shutil.chown(unnamed, owner, owner)
        os.fchmod(file.fileno(), mode)
        os.fsync(file.fileno())
        path.unlink(missing_ok=True)
        os.link(unnamed, path.name, dst_dir_fd=folder)
    os.close(folder)


def systemd_time(name: str, *unit: str) -> float:
    """A timestamp of systemd itself or of a unit, as a Unix time."""
    text = run("systemctl", "show", "--value", "--timestamp=us+utc", "-p", name, *unit)
    return float(run("date", "+%s.%N", "--date", text))


def is_outdated(unit: str, *paths: Path) -> bool:
    """Whether a unit is stopped, or was started before the last change of one of these files."""
    if not is_running(unit):
        return True
    return systemd_time("InactiveExitTimestamp", unit) < max(path.stat().st_ctime for path in paths)


class Step:
    """The methods do_ACTION take the arguments of a step, and return the value for the next."""

    def __init__(self, request: dict[str, Any]) -> None:
        self.check = request["check"]
        self.files = dict(zip(request["step"]["files"], map(base64.b64decode, request["contents"])))
        self.previous = request["previous"].get("value")
        self.changed = False

    def change(self, what: str) -> bool:
        """Reports a change, and returns whether to make it."""
        self.changed = True
        say(f"would {what}" if self.check else what)
        return not self.check

    def provide(self, path: Path, content: bytes | str, owner: str = "root", mode: int = 0o600) -> None:
        if isinstance(content, str):
            content = content.encode()
        if (not path.exists() or path.read_bytes() != content) and self.change(f"install {path}"):
            run("install", "-d", "-m", "755", str(path.parent))
            file_write(path, content, owner, mode)

    def serve(self, unit: str, *paths: Path) -> None:
        if attempt("systemctl", "is-enabled", unit).returncode != 0 and self.change(f"enable {unit}"):
            run("systemctl", "enable", unit)
        if is_outdated(unit, *paths) and self.change(f"restart {unit}"):
            run("systemctl", "daemon-reload")
            run("systemctl", "restart", unit)
