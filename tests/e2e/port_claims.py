"""Keeps a playground's ports for it while its servers are down.

wardpostctl picks ports that are free and that nobody has claimed (ctl/playground/ports.c), but its own claims
end when it exits. Tests run side by side, so another playground could take the ports of a stopped server.

As a program, it claims the ports that it is given, prints whether it got them all, and holds them until its
input ends.
"""
import json
import socket
import sys
import time

ENDPOINTS = ("management", "mqtt", "mqtts", "ws", "wss", "web", "http", "https", "mllp", "smtp")
SUN_PATH_SIZE = 108


def ports_of(description):
    for node in description["routers"] + description["gateways"] + description.get("bridges", []):
        yield from (int(node[kind].rpartition(":")[2]) for kind in ENDPOINTS if node.get(kind))
        if "fabric" in node:
            first = int(node["fabric"].rpartition(":")[2])
            yield from range(first, first + description["reactors"])


def claim(port):
    """Another wardpostctl may hold the name for a moment. Playgrounds with fixed ports share theirs."""
    holder = socket.socket(socket.AF_UNIX)
    for _ in range(5):
        try:
            holder.bind(f"\0wardpost-playground-port-{port}".ljust(SUN_PATH_SIZE, "\0"))
            break
        except OSError:
            time.sleep(0.01)
    return holder


class PortClaims:
    def __init__(self):
        self.held = {}

    def update(self, folder):
        path = folder / "playground.json"
        if path.exists():
            for port in set(ports_of(json.loads(path.read_text()))) - self.held.keys():
                self.held[port] = claim(port)

    def release(self):
        while self.held:
            self.held.popitem()[1].close()


if __name__ == "__main__":
    holders = [claim(int(port)) for port in sys.argv[1:]]
    print(json.dumps(all(holder.getsockname() for holder in holders)), flush=True)
    sys.stdin.read()
