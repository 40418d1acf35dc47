"""An enrolled device on the wire, as docs/developer/protocol.md tells it: keys, passwords, questions and sealed messages with libsodium alone,
none of the code under test."""
import base64
import ctypes
import hashlib
import hmac
import struct
import time

import rawmqtt

sodium = ctypes.CDLL("libsodium.so.23")
assert sodium.sodium_init() >= 0
SEALED = "application/wardpost-sealed"

LEVEL = 7  # The feature level that a token and a prekey name.


# -- protobuf, as much as is needed

class Fixed(int):
    """A fixed64."""


def pack(*fields):
    """(number, value): int as varint, Fixed, text, bytes."""
    out = b""
    for number, value in fields:
        if isinstance(value, Fixed):
            out += rawmqtt.varint(number << 3 | 1) + struct.pack("<Q", value)
        elif isinstance(value, int):
            out += rawmqtt.varint(number << 3) + rawmqtt.varint(value)
        else:
            data = value.encode() if isinstance(value, str) else value
            out += rawmqtt.varint(number << 3 | 2) + rawmqtt.varint(len(data)) + data
    return out


def varint(data, at):
    value, shift = 0, 0
    while True:
        value |= (data[at] & 127) << shift
        shift, at = shift + 7, at + 1
        if not data[at - 1] & 128:
            return value, at


def unpack(data):
    """{number: [values]}; what has a length is bytes."""
    fields, at = {}, 0
    while at < len(data):
        key, at = varint(data, at)
        if key & 7 == 0:
            value, at = varint(data, at)
        else:
            size, at = (8, at) if key & 7 == 1 else varint(data, at)
            value, at = data[at:at + size], at + size
            value = int.from_bytes(value, "little") if key & 7 == 1 else value
        fields.setdefault(key >> 3, []).append(value)
    return fields


# -- keys

def sign_pair(seed=None):
    public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
    sodium.crypto_sign_seed_keypair(public, secret, seed) if seed else sodium.crypto_sign_keypair(public, secret)
    return public.raw, secret.raw


def signature(secret, context, body):
    text, out = context.encode() + b"\0" + body, ctypes.create_string_buffer(64)
    assert sodium.crypto_sign_detached(out, None, text, ctypes.c_ulonglong(len(text)), secret) == 0
    return out.raw


def signed(secret, context, body):
    return pack((1, body), (2, signature(secret, context, body)))


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def now_ms():
    return int(time.time() * 1000)


class Link:
    """What stands in an enrolment link."""

    def __init__(self, text):
        packed = text.removeprefix("wardpost://enrol/")
        packed = base64.urlsafe_b64decode(packed + "=" * (-len(packed) % 4))
        assert packed[0] == 1 and hashlib.blake2b(packed[:-8], digest_size=32).digest()[:8] == packed[-8:]
        self.cluster, = struct.unpack("<Q", packed[1:9])
        code, self.root, rest = packed[9:25], packed[25:57], packed[58 + (32 if packed[57] & 0x80 else 0):]
        self.user = rest[1:1 + rest[0]].decode()
        key = hmac.digest(bytes(32), code, "sha256")  # HKDF (RFC 5869) without salt, one block
        self.grant = sign_pair(hmac.digest(key, b"wardpost/grant-key/v1\x01", "sha256"))


class Enrolled:
    """A device with its keys. `connect` makes a connection of it."""

    def __init__(self, link, name, gateway):
        self.link, self.name, self.gateway, self.last_ms = link, name, gateway, 0
        self.username = f"{link.user}/{name}"
        self.sign_public, self.sign_secret = sign_pair()
        public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(32)
        sodium.crypto_box_keypair(public, secret)
        self.agree_public, self.agree_secret = public.raw, secret.raw
        self.certificate = pack((1, 1), (2, Fixed(link.cluster)), (3, link.user), (4, name), (5, self.sign_public),
                                (6, self.agree_public), (7, now_ms()))
        self.key_id = key_id(self.certificate)

    def _token(self, time_ms):
        self.last_ms = time_ms or max(now_ms(), self.last_ms + 1)
        body = struct.pack("<QQ", self.link.cluster, self.last_ms)
        for name in (self.link.user, self.name):
            body += bytes([len(name)]) + name.encode()
        return pack((1, self.last_ms), (2, signature(self.sign_secret, "wardpost/token/v1", body)), (11, LEVEL))

    def token(self, time_ms=None):
        return "t1." + base64url(self._token(time_ms))

    def enrolment(self):
        public, secret = self.link.grant
        certificate = signed(secret, "wardpost/device/v1", self.certificate)
        return "e1." + base64url(pack((1, certificate), (2, public), (3, self._token(None)), (4, self.link.root)))

    def connect(self, password=None):
        return rawmqtt.Device(self.gateway, self.username, password or self.token())

    def part(self, content=b"opaque to the cluster"):
        """A key part for this device."""
        return pack((1, self.username), (2, content), (3, Fixed(self.key_id)))

    def open(self, packet, sender):
        """Text and Content Type of a message that a gateway sealed, from `sender` (user/device)."""
        fields = unpack(packet.payload)
        part, = (unpack(part) for part in fields[1])
        box, = unpack(part[2][0])[6]
        content = ctypes.create_string_buffer(64)
        assert sodium.crypto_box_open_easy(content, box[56:], ctypes.c_ulonglong(len(box) - 56), box[32:56], box[:32], self.agree_secret) == 0
        identifier = bytes.fromhex(packet.user("wp-id").replace("-", ""))
        team = packet.user("wp-team")
        assert content.raw[:32] == hashlib.blake2b(self._bound("part", identifier, sender, self.username, team), digest_size=32).digest()
        body, data = fields[2][0], self._bound("letter", identifier, sender, "", team)
        plain = ctypes.create_string_buffer(len(body))
        assert body[0] == 1 and sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(
            plain, None, None, body[1:], ctypes.c_ulonglong(len(body) - 1), data, ctypes.c_ulonglong(len(data)), bytes(24),
            content.raw[32:]) == 0
        size, = struct.unpack("<I", plain.raw[:4])
        letter = unpack(plain.raw[4:4 + size])
        return letter[2][0], letter.get(3, [b""])[0].decode()

    def _bound(self, kind, identifier, sender, device, team):
        names = [*sender.split("/"), team or self.link.user, device]
        return f"wardpost/{kind}/v1\0".encode() + identifier + bytes([bool(team)]) + b"".join(name.encode() + b"\0" for name in names)


def enrolled_phone(playground, user, *options):
    """A new device of `user` that has neither a subscription nor prekeys. `options` are those of `wardpostctl enrol`."""
    device = Enrolled(Link(playground.ctl_json("enrol", user, *options)["link"]), "phone", playground.endpoint())
    with device.connect(device.enrolment()) as connection:
        assert connection.connack.code == 0
    return device


def key_id(certificate):
    return int.from_bytes(hashlib.blake2b(certificate, digest_size=32).digest()[:8], "little")


def ask(device, method, question, number=b"n1"):
    """(PUBACK, answer) of a question on this connection; without an answer when it was not taken."""
    device.next_id += 1
    device.send(rawmqtt.publish(f"wp/v1/rpc/{method}", question, device.next_id, extra=[(0x09, number)]))
    taken = device.wait(rawmqtt.PUBACK)
    if taken.code:
        return taken, None
    deliveries = []  # They may overtake the answer, and stay for the next read.
    while (answer := device.wait(rawmqtt.PUBLISH)).qos:
        deliveries.append(answer)
    device.early[:0] = deliveries
    assert answer.topic == f"wp/v1/reply/{method}" and answer.qos == 0 and answer.properties[0x09] == number
    return taken, answer


def send_sealed(device, recipient, parts, body=b"sealed", **options):
    """PUBACK of a sealed message."""
    payload = pack(*((1, part) for part in parts), (2, body))
    return device.publish(recipient, payload, extra=[(0x03, SEALED)], **options)
