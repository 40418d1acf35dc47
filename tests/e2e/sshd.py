"""A real sshd on loopback for each router of a playground. Its only key is forced to run the relay."""
import contextlib
import os
import signal
import socket
import socketserver
import subprocess
import threading
from pathlib import Path

from conftest import BIN, need_program, run


def family(pid: int) -> list[int]:
    """The process and its descendants that are sshd."""
    try:
        if not Path(f"/proc/{pid}/comm").read_text().startswith("sshd"):
            return []
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except (FileNotFoundError, ProcessLookupError):
        return []
    return [pid, *(member for child in children for member in family(int(child)))]


class Machine(socketserver.ThreadingTCPServer):
    """Starts sshd for each connection, as inetd does. The relay connects to the link `admin_socket`."""

    def __init__(self, folder: Path, name: str, target: Path) -> None:
        self.program = need_program("/usr/sbin/sshd")
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.logins: list[socket.socket] = []
        self.servers: list[subprocess.Popen] = []
        self.running = threading.Event()
        self.running.set()
        self.admin_socket, self.config = folder / f"{name}.sock", folder / f"{name}.conf"
        self.admin_socket.symlink_to(target)
        relay = f"echo Welcome; exec {BIN.resolve()}/wardpostctl relay --socket {self.admin_socket}"
        keys = folder / f"{name}.keys"
        keys.write_text(f'restrict,command="{relay}" {(folder / "key.pub").read_text()}')
        self.config.write_text(f"HostKey {folder}/key\nAuthorizedKeysFile {keys}\nStrictModes no\n"
                               "AuthenticationMethods publickey\nKexAlgorithms curve25519-sha256\n"
                               f"LogLevel ERROR\nSetEnv HOME={folder}\n")
        threading.Thread(target=self.serve_forever, args=[0.05]).start()

    def finish_request(self, request, client_address) -> None:
        self.logins.append(request)
        self.running.wait()
        with subprocess.Popen([self.program, "-i", "-e", "-f", self.config], stdin=request,
                              stdout=request) as server:
            self.servers.append(server)

    @contextlib.contextmanager
    def silenced(self):
        """Stops the sshd of each open connection meanwhile. New logins still work."""
        pids = [pid for server in self.servers if server.poll() is None for pid in family(server.pid)]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def disconnect(self) -> None:
        for connection in self.logins:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def power_off(self) -> None:
        self.shutdown()
        self.disconnect()
        self.running.set()
        self.server_close()


class Network:
    """In `environment`, ssh knows the machines r1, r2, ... and nothing of the user's own configuration."""

    def __init__(self, folder: Path, sockets: list[Path]) -> None:
        if os.geteuid() == 0:
            os.makedirs("/run/sshd", 0o755, exist_ok=True)
        run(need_program("ssh-keygen"), "-q", "-t", "ed25519", "-N", "", "-f", folder / "key", check=0)
        self.folder = folder
        self.machines = {f"r{n}": Machine(folder, f"r{n}", path) for n, path in enumerate(sockets, 1)}
        (folder / "known").write_text("router " + (folder / "key.pub").read_text())
        (folder / "config").write_text(
            f"HostName 127.0.0.1\nHostKeyAlias router\nUserKnownHostsFile {folder}/known\n"
            f"IdentityFile {folder}/key\nIdentityAgent none\n"
            + "".join(f"Host {name} 127.0.0.{name[1:]}\nPort {machine.server_address[1]}\n"
                      for name, machine in self.machines.items()))
        (folder / "ssh").write_text(f'#!/bin/sh\nexec {need_program("ssh")} -F {folder}/config "$@"\n')
        (folder / "ssh").chmod(0o755)
        self.environment = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": str(folder)}

    def close(self) -> None:
        for machine in self.machines.values():
            machine.power_off()
