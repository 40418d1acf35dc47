"""Reads what a process and the whole machine have used."""
import contextlib
import ctypes
import os
import pathlib
import time
from typing import NamedTuple

LIBC = ctypes.CDLL(None)


def cpu_s(pid: int) -> float:
    """Returns a process's CPU time: the sum of its threads' `schedstat`, including those that ended."""
    clock = ctypes.c_int()
    if LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise RuntimeError(f"process {pid} has ended")
    return time.clock_gettime(clock.value)


def resident_bytes(pid: int) -> int:
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE")


def folder_bytes(folder: pathlib.Path) -> int:
    """Returns the allocated space of files that may be deleted meanwhile."""
    total = 0
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += 512 * path.stat().st_blocks
    return total


def cache_drop(folder: pathlib.Path) -> None:
    """Removes the folder's files from the page cache."""
    for path in filter(pathlib.Path.is_file, folder.rglob("*")):
        with path.open("rb") as file:
            os.fdatasync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Times(NamedTuple):
    """Seconds since boot, summed over all processors (proc(5), /proc/stat)."""
    busy: float
    idle: float
    disk_wait: float  # Idle while a task waited for the disk.
    steal: float  # Taken by the hypervisor.

    def since(self, earlier: "Times") -> "Times":
        return Times(*(now - then for now, then in zip(self, earlier)))

    def steal_share(self) -> float:
        return self.steal / sum(self)


def times() -> Times:
    ticks = pathlib.Path("/proc/stat").read_text().split()[1:9]
    user, nice, system, idle, iowait, irq, softirq, steal = (
        int(count) / os.sysconf("SC_CLK_TCK") for count in ticks)
    return Times(user + nice + system + irq + softirq, idle, iowait, steal)
