"""Runs Prometheus or Alertmanager on loopback."""
import contextlib
import re
import subprocess

import yaml

from conftest import need_program, wait_until


@contextlib.contextmanager
def served(folder, program, config, *options):
    """Yields the address on which the program listens."""
    path, log = folder / f"{program}.yml", folder / f"{program}.log"
    path.write_text(yaml.safe_dump(config))
    command = [need_program(program), f"--config.file={path}", "--web.listen-address=127.0.0.1:0", *options]
    with log.open("w") as output, subprocess.Popen(command, stderr=output) as process:
        try:
            yield wait_until(lambda: re.search(r'"Listening on".* address=(\S+)\s', log.read_text()), 60,
                             f"{program}'s start")[1]
        finally:
            process.kill()
