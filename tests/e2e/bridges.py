"""A playground's bridges, and an HTTP client that checks every response against the OpenAPI file."""
import contextlib
import http.client
import http.server
import json
import queue
import re
import threading
import types

import jsonschema
import yaml

from conftest import ROOT, SLOW, Playground, wait_until
from enrolled import enrol

API = yaml.load((ROOT / "docs/integrator/openapi.yaml").read_text(), yaml.CSafeLoader)
# Clients must accept new members, but this server must send none that the file does not list.
for _schema in API["components"]["schemas"].values():
    _schema.setdefault("additionalProperties", False)
# No deadline passes while a test works, however slow the machine is.
PATIENT = {"answer_ms": 60000, "message_s": 600, "idle_s": 600}


def conforms(value, part):
    """`part` is a request body or a response of the OpenAPI file."""
    schema = part["content"]["application/json"]["schema"]
    jsonschema.Draft202012Validator({**schema, "components": API["components"]}).validate(value)


def api_check(method, path, body, response, value):
    operation = API["paths"][re.sub(r"(?<=/v1/messages/).*", "{id}", path.partition("?")[0])][method.lower()]
    documented = operation["responses"][str(response.status)]
    if "$ref" in documented:
        documented = API["components"]["responses"][documented["$ref"].rpartition("/")[2]]
    assert response.getheader("Content-Type") == "application/json"
    assert all(response.getheader(name) for name in documented.get("headers", ()))
    conforms(value, documented)
    if response.status == 200 and body is not None:
        conforms(body, operation["requestBody"])


def hl7_result(name, provider, time="20260301081500"):
    """A routine result in an MLLP frame. `name` is both its MSH-10 and its patient."""
    return (f"\vMSH|^~\\&|LAB|NORTH|||{time}||ORU^R01|{name}|P|2.5\rPID|1||4711||{name}||19700102\r"
            f"PV1|1|I|4W^412^A\rOBR|1||F17|CHEM^Chemistry|||202603010800|||||||||{provider}\r"
            "OBX|1|NM|K^Potassium||4.1|mmol/L|3.5-5.1|N|||F\r\x1c\r").encode()


class Bridge:
    """One bridge of a playground, as one sender sees it."""

    def __init__(self, playground, name="bridge-1", sender="hospital"):
        self.playground, self.name, self.sender = playground, name, sender
        self.path = playground.dir / name / "bridge.yaml"
        self.credentials = playground.dir / "credentials"

    @property
    def token(self):
        return (self.credentials / f"{self.sender}.token").read_text().split()[0]

    def endpoint(self, kind="http"):
        return self.playground.endpoint(kind, self.name)

    def configure(self, senders=(), **sections):
        """Merges sections into its file, and senders by name. It takes effect at the next start."""
        config = yaml.safe_load(self.path.read_text())
        for name, values in sections.items():
            config[name] = {**config.get(name, {}), **values} if isinstance(values, dict) else values
        known = {sender["name"]: sender for sender in config["senders"]}
        for sender in senders:
            known[sender["name"]] = {**known.get(sender["name"], {}), **sender}
        self.path.write_text(yaml.safe_dump({**config, "senders": list(known.values())}))

    def metric(self, name):
        return self.playground.metric(self.name, f"wardpost_bridge_{name}")

    def request(self, method, path, body=None, **headers):
        """Returns the status and the JSON."""
        headers = {"Authorization": f"Bearer {self.token}",
                   **{name.replace("_", "-"): value for name, value in headers.items()}}
        with contextlib.closing(http.client.HTTPConnection(*self.endpoint(), timeout=90 * SLOW)) as line:
            line.request(method, path, None if body is None else json.dumps(body).encode(), headers)
            response = line.getresponse()
            value = json.loads(response.read())
        api_check(method, path, body, response, value)
        return response.status, value

    def post(self, key=None, status=200, **body):
        keyed = {"Idempotency_Key": key} if key else {}
        found, value = self.request("POST", "/v1/messages", body, **keyed)
        assert found == status, value
        return value

    def await_state(self, page, state):
        def reached():
            value = self.request("GET", f"/v1/messages/{page['id']}")[1]
            return value.get("state") == state and value
        return wait_until(reached, 60, f"the state {state}")


@contextlib.contextmanager
def running_ward(folder, home, configure):
    """Yields a `playground` with the bridges `one` and `two`, and the agent of `alice`. The bridges are
    restarted after configure(ward)."""
    playground = Playground(folder)
    with contextlib.ExitStack() as stack:
        stack.callback(playground.destroy, keep=False)
        playground.up("--bridges", "2")
        ward = types.SimpleNamespace(playground=playground, one=Bridge(playground, "bridge-1"),
                                     two=Bridge(playground, "bridge-2"))
        configure(ward)
        for bridge in (ward.one, ward.two):
            bridge.configure(limits=PATIENT)
            playground.restart(bridge.name, signal="TERM")
        ward.alice = enrol(playground, home, "alice")
        stack.callback(ward.alice.stop)
        yield ward


class Receiver(http.server.ThreadingHTTPServer):
    """A sender's server on loopback. `requests` has the (path, headers, body) of each POST. `responses` may
    hold (status, headers, body) for the next ones; the default is 200. Without `has_length`, a response
    has no Content-Length and its connection stays open."""

    def __init__(self):
        self.requests, self.responses = [], queue.SimpleQueue()
        self.before_response = lambda body: None
        self.has_length = True
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                planned = receiver.responses
                status, headers, text = (200, {}, b"") if planned.empty() else planned.get()
                receiver.requests.append((self.path, self.headers, body))
                receiver.before_response(body)
                self.send_response(status)
                self.close_connection = receiver.has_length
                if receiver.has_length:
                    headers = {"Content-Length": len(text), **headers}
                for name, value in headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text)

            do_GET = do_POST

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
