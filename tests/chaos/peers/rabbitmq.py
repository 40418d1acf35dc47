"""rabbitmq-server: three nodes, a quorum queue for each recipient, publisher confirms, acknowledgements by the receivers.

The client is a socket with the frame codec of python3-pika: its blocking connection waits for each confirm, so it cannot pipeline."""
import collections
import os
import pathlib
import shutil
import socket
import time

from load import RECIPIENTS, Answer, Closed, Delivery
from processes import Process, free_ports

# WP_RABBITMQ names another installation than Debian's. Not the wrapper in PATH, which becomes the user rabbitmq.
PREFIX = os.environ.get("WP_RABBITMQ")
SERVER = pathlib.Path(f"{PREFIX}/lib/rabbitmq/sbin" if PREFIX else "/usr/lib/rabbitmq/bin").absolute() / "rabbitmq-server"
PATH = f"{os.path.abspath(PREFIX)}/bin:{os.environ['PATH']}" if PREFIX else os.environ["PATH"]  # its Erlang first
PREFETCH = 64


class Client:
    def __init__(self, port, queue=None):
        from pika import frame, spec
        self.frame, self.spec = frame, spec
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=10)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer, self.events, self.open, self.delivery, self.published = b"", collections.deque(), {}, None, 0
        self.socket.sendall(b"AMQP\x00\x00\x09\x01")
        self._wait(0, spec.Connection.Start)
        capabilities = {"publisher_confirms": True, "basic.nack": True, "consumer_cancel_notify": True}
        self._method(0, spec.Connection.StartOk({"capabilities": capabilities}, "PLAIN", "\0guest\0guest", "en_US"))
        tune = self._wait(0, spec.Connection.Tune)
        self._method(0, spec.Connection.TuneOk(tune.channel_max, tune.frame_max, 0))
        self.ask(spec.Connection.Open("/"), spec.Connection.OpenOk, 0)
        self.ask(spec.Channel.Open(), spec.Channel.OpenOk)
        if queue is None:
            self.ask(spec.Confirm.Select(), spec.Confirm.SelectOk)
        else:
            self.ask(spec.Basic.Qos(prefetch_count=PREFETCH), spec.Basic.QosOk)
            self.ask(spec.Basic.Consume(queue=queue), spec.Basic.ConsumeOk)

    def close(self):
        self.socket.close()

    def _method(self, channel, method, more=b""):
        self.socket.settimeout(10)
        self.socket.sendall(self.frame.Method(channel, method).marshal() + more)

    def _frame(self, timeout_s):
        end = time.monotonic() + timeout_s
        while True:
            size, found = self.frame.decode_frame(self.buffer)
            if found:
                self.buffer = self.buffer[size:]
                return found
            self.socket.settimeout(max(0.0005, end - time.monotonic()))
            try:
                data = self.socket.recv(1 << 18)
            except socket.timeout:
                return None
            if not data:
                raise Closed
            self.buffer += data

    def _wait(self, channel, kind):
        """The method of this kind; what was delivered before it is kept."""
        while True:
            found = self._frame(10)
            if found is None:
                raise Closed(f"no {kind.NAME}")
            method = getattr(found, "method", None)
            if isinstance(method, kind) and found.channel_number == channel:
                return method
            self._take(found)

    def ask(self, method, answer, channel=1):
        self._method(channel, method)
        return self._wait(channel, answer)

    def _take(self, found):
        method = getattr(found, "method", None)
        if isinstance(method, (self.spec.Basic.Ack, self.spec.Basic.Nack)):
            tags = [tag for tag in self.open if tag <= method.delivery_tag] if method.multiple else [method.delivery_tag]
            for tag in tags:
                del self.open[tag]
                self.events.append(Answer(tag, isinstance(method, self.spec.Basic.Ack)))
        elif isinstance(method, self.spec.Basic.Deliver):
            self.delivery = method
        elif isinstance(found, self.frame.Body):
            # No place in a queue is told; the attempt is one: a message that comes under two was taken twice.
            attempt = int(found.fragment.split()[1])
            self.events.append(Delivery(found.fragment, attempt, self.delivery.redelivered, self.delivery.delivery_tag))
        elif method is not None:  # Return: no such queue; Cancel: the queue went away; Close
            raise Closed(str(method))

    # -- what load.py wants

    def submit(self, address, message):
        body = message.body()
        properties = self.spec.BasicProperties(delivery_mode=2, message_id=str(message.id))
        self.published += 1
        self.open[self.published] = True
        self._method(1, self.spec.Basic.Publish(routing_key=f"inbox-{address}", mandatory=True),
                     self.frame.Header(1, len(body), properties).marshal() + self.frame.Body(1, body).marshal())
        return self.published

    def receive(self, timeout_s):
        end = time.monotonic() + timeout_s
        while not self.events:
            found = self._frame(end - time.monotonic())
            if found is None:
                return None
            self._take(found)
        return self.events.popleft()

    def acknowledge(self, delivery):
        self._method(1, self.spec.Basic.Ack(delivery.handle))


class Cluster:
    name = "RabbitMQ"
    patience_s = 30  # a confirm comes or the connection ends; its documentation names no limit
    redelivers_s = 5  # at once, when the node sees that a receiver is gone

    def __init__(self, folder, data, _):
        ports = free_ports(7)
        self.ports = ports[:3]
        home = folder / "home"
        home.mkdir()
        (folder / "plugins").write_text("[].\n")
        cookie = home / ".erlang.cookie"
        cookie.write_text(f"peers{os.getpid()}")
        cookie.chmod(0o400)
        common = {"HOME": str(home), "PATH": PATH, "ERL_EPMD_PORT": str(ports[6]), "ERL_EPMD_ADDRESS": "127.0.0.1", "LC_ALL": "C.UTF-8"}
        self.names = Process([shutil.which("epmd", path=PATH), "-address", "127.0.0.1", "-port", ports[6]], folder / "epmd.log", common)
        names = [f"node-{node + 1}@localhost" for node in range(3)]
        lines = ["cluster_formation.peer_discovery_backend = classic_config", "loopback_users.guest = true"]
        lines += [f"cluster_formation.classic_config.nodes.{node + 1} = {name}" for node, name in enumerate(names)]
        self.nodes = []
        for node, name in enumerate(names):
            (folder / f"{name}.conf").write_text("\n".join([*lines, f"listeners.tcp.1 = 127.0.0.1:{ports[node]}"]) + "\n")
            environment = {
                "RABBITMQ_NODENAME": name, "RABBITMQ_DIST_PORT": str(ports[3 + node]), "RABBITMQ_NODE_PORT": str(ports[node]),
                "RABBITMQ_CONFIG_FILE": str(folder / f"{name}.conf"), "RABBITMQ_MNESIA_BASE": str(data),
                "RABBITMQ_LOG_BASE": str(folder), "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "plugins"),
                "RABBITMQ_PID_FILE": str(folder / f"{name}.pid"), "RUNNING_UNDER_SYSTEMD": "1", "NOTIFY_SOCKET": "",
                "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"}
            self.nodes.append(Process([SERVER], folder / f"{name}.out", {**common, **environment}))

    @staticmethod
    def version():
        for core in SERVER.resolve().parents[1].glob("plugins/rabbit-[0-9]*"):
            return core.name.partition("-")[2]
        raise SystemExit(f'no RabbitMQ at "{SERVER}": run tools/setup peers, or look at WP_RABBITMQ')

    def start(self, nodes):
        if self.names.ended():
            self.names.start()
            time.sleep(0.5)
        for node in nodes:
            self.nodes[node].start()

    def kill(self, nodes):
        for node in nodes:
            self.nodes[node].kill()
        for node in nodes:
            self.nodes[node].reap()

    def ready(self):
        try:
            for port in self.ports:
                Client(port).close()
            return True
        except (Closed, OSError):
            return False

    def prepare(self):
        client = Client(self.ports[0])
        for recipient in range(RECIPIENTS):
            queue = client.spec.Queue.Declare(queue=f"inbox-{recipient}", durable=True, arguments={"x-queue-type": "quorum"})
            client.ask(queue, client.spec.Queue.DeclareOk)
        client.close()

    def sender(self, node, _):
        return Client(self.ports[node])

    def receiver(self, node, recipient):
        return Client(self.ports[node], f"inbox-{recipient}")

    def stop(self):
        self.kill(range(3))
        self.names.kill()
        self.names.reap()
