"""A small file system that a test can fill."""
import os
import shutil
import subprocess
import time

import pytest

from conftest import Playground, unavailable

MIB = 1 << 20
DISK = 160 * MIB
RESERVE = 32 * MIB
SMALL = {"storage.disk_reserve_bytes": RESERVE, "storage.write_buffer_bytes": 2 * MIB,
         "storage.wal_bytes_max": 4 * MIB, "storage.compaction_bytes_max": 4 * MIB}


class SmallDisk:
    """A file system of DISK bytes with a playground on it."""

    def __init__(self, path):
        self.path = path
        path.mkdir(parents=True)
        options = f"size={DISK},mode=700"
        done = subprocess.run(["mount", "-t", "tmpfs", "-o", options, "wardpost-test", path],
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            path.rmdir()
            unavailable(f"cannot mount a small disk: {done.stderr.strip()}")
        self.playground = Playground(path)

    def free(self):
        stats = os.statvfs(self.path)
        return stats.f_bavail * stats.f_frsize

    def fill(self, leave):
        """One file takes everything but `leave` bytes."""
        with (self.path / "filler").open("ab") as file:
            while self.free() > leave:
                try:
                    os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), self.free() - leave)
                except OSError:
                    pass  # somebody else was faster

    def give_back(self, size):
        """The file gets so much shorter, in one step."""
        path = self.path / "filler"
        os.truncate(path, path.stat().st_size - size)

    def clear(self):
        (self.path / "filler").unlink()

    def remount(self, how):
        subprocess.run(["mount", "-o", f"remount,{how}", self.path], check=True)

    def destroy(self):
        self.remount("rw")
        try:
            self.playground.destroy(keep=True)
        finally:
            for _ in range(50):
                if subprocess.run(["umount", self.path], capture_output=True, check=False).returncode == 0:
                    break
                time.sleep(0.1)
            shutil.rmtree(self.path, ignore_errors=True)


@pytest.fixture
def disk(playground_folder, unique):
    disk = SmallDisk(playground_folder / unique("disk"))
    try:
        disk.playground.up("--no-start", "--allow-volatile")
        disk.playground.configure("router-1", SMALL)
        disk.playground.up()
        yield disk
    finally:
        disk.destroy()
