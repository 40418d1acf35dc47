"""Load with a memory: senders that keep what was acknowledged, receivers that keep what came, and the comparison.

A sender pipelines; when anything but an acknowledgement comes it makes a new connection and sends everything unanswered
again, in order, with the same ids: what a careful client does. So the promise to check is exact: nothing acknowledged is
missing, and each sender's messages come in the order they were first sent; a message that was refused in between may stand
behind those that were not.
"""
import contextlib
import http.client
import json
import threading
import time

import rawmqtt
from conftest import SLOW, AdminConnection, Breach, TimedOut, wait_until
from history import OK, UNKNOWN
from rawmqtt import PUBACK, Closed, Device

LOST = (Closed, OSError, AssertionError)  # the connection, not the message


# Load without pause would fill mailboxes of the usual bound, and a full mailbox refuses for good.
ROOMY = {"router-1": {"limits.mailbox_messages_max": 1000000}}
OWED_S = 15 * SLOW  # After so much silence, what the cluster still owes a device counts as not delivered.


def is_owed(playground, username):
    """Whether messages may wait for the device. On a busy machine silence does not prove that none do, and during an election
    no router can tell."""
    user, _, name = username.partition("/")
    for router in playground.info["routers"]:
        with contextlib.suppress(OSError, http.client.HTTPException), \
                contextlib.closing(AdminConnection(router["socket"], 5 * SLOW)) as connection:
            connection.request("GET", f"/v1/users/{user}/devices")
            answer = connection.getresponse()
            if answer.status == 200:
                return any(any(row["pending"].values()) for row in json.load(answer)["devices"] if row["device"] == name)
            if answer.status == 404:
                return False
    return True


def take_all(playground, username, device, quiet_s):
    """Everything that waits for a device that is connected and subscribed, acknowledged."""
    got, end = [], time.monotonic() + OWED_S
    while True:
        try:
            got.append(device.take(timeout=quiet_s))
            end = time.monotonic() + OWED_S
        except TimeoutError:
            if time.monotonic() > end or not is_owed(playground, username):
                return got


def await_drained(receivers, quiet_s, timeout_s):
    """Waits until nothing has come for them for quiet_s, and the cluster has nothing more."""
    count, start = -1, time.monotonic()
    while True:
        before, count = count, sum(len(receiver.got) for receiver in receivers)
        if count != before:
            came = time.monotonic()
            assert came < start + timeout_s, "the mailboxes do not get empty"
        elif time.monotonic() > came + OWED_S:
            return
        elif time.monotonic() >= came + quiet_s and not any(is_owed(one.playground, one.person[0]) for one in receivers):
            return
        time.sleep(0.1)


def endpoint(self):
    return self.playground.endpoint(gateway=self.gateways[self.reconnects % len(self.gateways)])


class Sender(threading.Thread):
    is_load = True  # for conftest.count_kill

    def __init__(self, playground, person, recipients, window=16, pause_s=0.002, gateways=("gateway-1",), patience_s=30, history=None):
        super().__init__(daemon=True)
        self.history = history   # history.py: what the device sees, for wardpost-check
        self.patience_s = patience_s # without an answer: the next gateway
        self.gateways = gateways # in turn, one after each lost connection
        self.playground, self.person, self.recipients = playground, person, recipients
        self.window, self.pause_s = window, pause_s
        self.sent = []           # (id, recipient) in sending order
        self.acknowledged = set()
        self.refused = set()     # answered with anything but 0 at least once: their place is the sender's choice
        self.repeated = set()    # sent again over another connection
        self.stopping = threading.Event()
        self.reconnects = 0
        self.last_refusal = None
        self.error = None

    def run(self):
        try:
            unanswered = []      # [id, recipient, payload] in order
            while not (self.stopping.is_set() and not unanswered):
                try:
                    self._session(unanswered)
                except LOST:
                    self.reconnects += 1
                    time.sleep(0.05)
        except Exception as error:  # reported by finish()
            self.error = error

    def _session(self, unanswered):
        with Device(endpoint(self), *self.person, timeout=20) as device:
            if device.connack.code != 0:
                self.reconnects += 1
                time.sleep(0.2)
                return
            if self.history:
                self.history.connected(self.person[0])
            open_ids = {}
            for row in unanswered:
                self.repeated.add(row[0])
                open_ids[self._submit(device, row)] = row
            failed = False           # after a refusal: hear the other answers, then all again on a new connection
            while True:
                while not failed and not self.stopping.is_set() and len(open_ids) < self.window:
                    number = len(self.sent)
                    recipient = self.recipients[number % len(self.recipients)]
                    row = [rawmqtt.new_id(), recipient, f"{self.person[0]} {number}"]
                    self.sent.append((row[0], recipient))
                    unanswered.append(row)
                    if self.history:
                        self.history.submit(self.person[0], row[0], recipient)
                    open_ids[self._submit(device, row)] = row
                    time.sleep(self.pause_s)
                if not open_ids:
                    time.sleep(0.05 if failed else 0)
                    return
                answer = device.wait(PUBACK, self.patience_s)
                row = open_ids.pop(answer.id)
                if self.history:  # what was refused is sent again: nothing is settled yet
                    self.history.answer(self.person[0], row[0], UNKNOWN if answer.code else OK)
                if answer.code != 0:
                    self.refused.add(row[0])
                    self.last_refusal = f"0x{answer.code:02x} {answer.reason}"
                    failed = True
                    continue
                self.acknowledged.add(row[0])
                unanswered.remove(row)

    @staticmethod
    def _submit(device, row):
        return device.submit(row[1], row[2], extra=[(0x26, ("wp-id", row[0]))])

    def finish(self, timeout_s=60):
        self.stopping.set()
        self.join(timeout_s)
        if self.is_alive():
            raise TimedOut(f"a sender got no answer any more; last refusal: {self.last_refusal}")
        if self.error:
            raise self.error


class Receiver(threading.Thread):
    """Takes and acknowledges every delivery until stopped, over as many connections as it needs. It reconnects after half a second
    of silence, unless it `stays`; a new connection may repeat deliveries, for example after a change of leader."""

    def __init__(self, playground, person, gateways=("gateway-1",), history=None, stays=False):
        super().__init__(daemon=True)
        self.stays = stays
        self.history = history
        self.playground, self.person, self.gateways, self.reconnects = playground, person, gateways, 0
        self.attached = False
        self.got = []            # (id, payload, dup)
        self.places = {}         # id -> packet identifiers; each is of one place in the mailbox, so two are a message kept twice
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.is_set():
            self.attached = False
            try:
                self._session()
            except TimeoutError:  # nothing came for a while; or the gateway stands still: then the next one
                self.reconnects += not self.attached
            except LOST:
                self.reconnects += 1
                time.sleep(0.05)

    def _session(self):
        with Device(endpoint(self), *self.person, timeout=20) as device:
            if device.connack.code != 0:
                self.reconnects += 1
                time.sleep(0.2)
                return
            self.attached = True
            if self.history:
                self.history.connected(self.person[0])
            device.send(rawmqtt.subscribe("wp/v1/inbox/#", 65000))
            stays = self.stays
            while not self.stopping.is_set():
                try:
                    packet = device.receive(0.5)
                except TimeoutError:
                    if stays:
                        continue
                    raise
                if packet.kind == rawmqtt.SUBACK and packet.code >= 0x80:
                    stays = False  # The next connection subscribes again.
                elif packet.kind == rawmqtt.PUBLISH:
                    self.got.append((packet.user("wp-id"), packet.payload.decode(), packet.dup))
                    if self.history:
                        self.history.delivery(self.person[0], packet.user("wp-id"), packet.id, packet.dup)
                    self.places.setdefault(packet.user("wp-id"), set()).add(packet.id)
                    device.send(rawmqtt.puback(packet.id))

    def finish(self, quiet_s=1.5, timeout_s=90):
        """Waits until nothing more comes, ends, answers what came."""
        await_drained([self], quiet_s, timeout_s)
        self.stopping.set()
        self.join(30)
        return self.got


def drain(playground, person):
    """All deliveries that wait for a device, acknowledged: [(id, payload, dup)]."""
    receiver = Receiver(playground, person, stays=True)
    receiver.start()
    return receiver.finish()


def drain_all(playground, persons, quiet_s=1.5, timeout_s=90):
    """The same for several at a time: {user: [(id, payload, dup)]}."""
    receivers = [Receiver(playground, person, stays=True) for person in persons]
    for receiver in receivers:
        receiver.start()
    return finish_all(receivers, quiet_s, timeout_s)


def finish_all(receivers, quiet_s=1.5, timeout_s=90):
    """Receiver.finish for several, which share one period of silence: {user: [(id, payload, dup)]}."""
    await_drained(receivers, quiet_s, timeout_s)
    for receiver in receivers:
        receiver.stopping.set()
    for receiver in receivers:
        receiver.join(30)
    return {receiver.person[0].split("/")[0]: receiver.got for receiver in receivers}


def compare(senders, received, long_outages=False):
    """`received`: {recipient: [(id, payload, dup), ...]}. Breach when the promise was broken; answers how many were acknowledged. `long_outages`: shards
    took nothing for 5 s or more, so what was sent again over another connection may come behind later messages (docs/integrator/mqtt.md)."""
    acknowledged = 0
    for recipient, rows in received.items():
        first = {}
        for place, (message_id, _, _) in enumerate(rows):
            first.setdefault(message_id, place)
        for sender in senders:
            mine = [message_id for message_id, to in sender.sent if to == recipient]
            lost = [m for m in mine if m in sender.acknowledged and m not in first]
            if lost:
                raise Breach(f"{len(lost)} acknowledged messages of {sender.person[0]} to {recipient} are lost, first {lost[0]}")
            free = sender.refused | sender.repeated if long_outages else sender.refused
            places = [first[m] for m in mine if m in first and m not in free]
            if places != sorted(places):
                raise Breach(f"messages of {sender.person[0]} to {recipient} came out of order")
            acknowledged += len([m for m in mine if m in sender.acknowledged])
        known = {m for s in senders for m, to in s.sent if to == recipient}
        foreign = [m for m in first if m not in known]
        if foreign:
            raise Breach(f"{recipient} got messages that nobody sent him: {foreign[:3]}")
    return acknowledged


def people(playground, senders, recipients):
    names = [f"sender-{i}" for i in range(senders)] + [f"recipient-{i}" for i in range(recipients)]
    secrets = playground.provision({name: ["d"] for name in names})
    persons = [(f"{name}/d", secrets[f"{name}/d"]) for name in names]
    return persons[:senders], persons[senders:]


def start_senders(playground, persons, recipients, **options):
    users = [person[0].split("/")[0] for person in recipients]
    senders = [Sender(playground, person, users, **options) for person in persons]
    for sender in senders:
        sender.start()
    return senders


def await_acknowledged(senders, count):
    """Until they have more than `count` acknowledgements together. A busy machine may need longer than a test's faults last."""
    wait_until(lambda: sum(len(sender.acknowledged) for sender in senders) > count, 60, f"more than {count} acknowledgements")


def await_progress(senders, what, count=20):
    """Until each of them has more than `count` further acknowledgements."""
    goals = [len(sender.acknowledged) + count for sender in senders]
    wait_until(lambda: all(len(sender.acknowledged) > goal for sender, goal in zip(senders, goals)), 60, what)


def finish_and_compare(playground, senders, recipients):
    for sender in senders:
        sender.finish()
    return compare(senders, drain_all(playground, recipients, timeout_s=90 * len(recipients)))
