"""A reader of Wardpost's messages, written from docs/developer/cryptography.md and the .proto files alone.

It shares no code with the product, so the vectors that it opens show that the specification is enough. Change
it only by reading the specification. It keeps nothing on disk and has no clock, so keys never expire.
"""
import base64
import copy
import hashlib
import hmac
from dataclasses import dataclass, field

from nacl import bindings as sodium
from nacl.exceptions import CryptoError

SKEW_MS = 5 * 60 * 1000
SKIPPED_MAX = 1000
STARTS_MAX = 64
MAILBOX_KEYS_MAX = 64
SHIFT_MAX_MS = 16 * 3600 * 1000
SIGNATURE_TAG = b"\xfa\x7f\x40"
GROUP_ALPHABET = "23456789bcdfghjkmnpqrstvwxz"


class Refused(Exception):
    """The input breaks a rule of the specification."""


def require(condition: object, rule: str) -> None:
    if not condition:
        raise Refused(rule)


class Record:
    """A protobuf message, read by field number. An absent field is empty or 0; the last occurrence counts."""

    def __init__(self, packed: bytes) -> None:
        self.fields: dict[int, bytes | int] = {}
        self.rest = packed
        while self.rest:
            number, wire_type = divmod(self._varint(), 8)
            if wire_type == 0:
                self.fields[number] = self._varint()
            elif wire_type == 2:
                self.fields[number] = self._take(self._varint())
            else:
                require(wire_type in (1, 5), "wire type")
                self.fields[number] = int.from_bytes(self._take(8 if wire_type == 1 else 4), "little")

    def _take(self, size: int) -> bytes:
        require(size <= len(self.rest), "truncated record")
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken

    def _varint(self) -> int:
        value = 0
        for shift in range(0, 70, 7):
            byte = self._take(1)[0]
            value |= (byte & 0x7f) << shift
            if byte < 0x80:
                return value
        raise Refused("varint too long")

    def __contains__(self, number: int) -> bool:
        return number in self.fields

    def data(self, number: int) -> bytes:
        value = self.fields.get(number, b"")
        if not isinstance(value, bytes):
            raise Refused("wire type")
        return value

    def number(self, number: int) -> int:
        value = self.fields.get(number, 0)
        if not isinstance(value, int):
            raise Refused("wire type")
        return value

    def text(self, number: int) -> str:
        return self.data(number).decode()

    def record(self, number: int) -> "Record":
        return Record(self.data(number))


def u(bits: int, value: int) -> bytes:
    return (value % (1 << bits)).to_bytes(bits // 8, "little")


def z(text: str) -> bytes:
    return text.encode() + b"\0"


def h(size: int, message: bytes, key: bytes = b"") -> bytes:
    return hashlib.blake2b(message, digest_size=size, key=key).digest()


def hkdf(salt: bytes, secret: bytes, info: bytes, size: int = 32) -> bytes:
    key = hmac.digest(salt, secret, "sha256")
    output = block = b""
    while len(output) < size:
        block = hmac.digest(key, block + info + u(8, len(output) // 32 + 1), "sha256")
        output += block
    return output[:size]


def dh(secret: bytes, public: bytes) -> bytes:
    """libsodium refuses an all-zero result, but PyNaCl does not check the key's length."""
    require(len(public) == 32, "key length")
    return sodium.crypto_scalarmult(secret, public)


def aead_open(key: bytes, nonce: bytes, data: bytes, sealed: bytes) -> bytes:
    require(len(sealed) >= 16, "truncated ciphertext")
    return sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(sealed, data, nonce, key)


def verifies(key: bytes, word: str, message: bytes, signature: bytes) -> bool:
    if len(key) != 32 or len(signature) != 64:
        return False
    try:
        sodium.crypto_sign_open(signature + z(f"wardpost/{word}/v1") + message, key)
    except CryptoError:
        return False
    return True


def open_signed(signed: Record, word: str, key: bytes) -> Record:
    require(verifies(key, word, signed.data(1), signed.data(2)), f"{word} signature")
    return signed.record(1)


@dataclass(frozen=True)
class Certificate:
    user: str
    device: str
    sign_key: bytes
    agree_key: bytes
    key_id: int


@dataclass(frozen=True)
class Cluster:
    id: int
    root_key: bytes

    def validate(self, chain: Record, user: str, device: str) -> Certificate:
        issuer = open_signed(chain.record(1), "issuer", self.root_key)
        grant = open_signed(chain.record(2), "grant", issuer.data(3))
        body = open_signed(chain.record(3), "device", grant.data(4))
        for link in (issuer, grant, body):
            require((link.number(1), link.number(2)) == (1, self.id), "version and cluster")
        require((grant.text(3), body.text(3), body.text(4)) == (user, user, device), "names")
        require(issuer.number(4) - SKEW_MS <= grant.number(5) <= issuer.number(5) + SKEW_MS, "grant's time")
        require(grant.number(5) - SKEW_MS <= body.number(7) <= grant.number(6) + SKEW_MS, "device's time")
        require(grant.number(7) <= SHIFT_MAX_MS, "length of the shift")
        dh(bytes(32), body.data(6))  # Every clamped scalar maps a point of low order to zero.
        key_id = int.from_bytes(h(32, chain.record(3).data(1))[:8], "little")
        return Certificate(user, device, body.data(5), body.data(6), key_id)

    def validate_mailbox_key(self, item: Record, user: str) -> Record:
        """Returns the MailboxKey of a SignedMailboxKey."""
        issuer = open_signed(item.record(1), "issuer", self.root_key)
        key = open_signed(item.record(2), "mailbox", issuer.data(3))
        for link in (issuer, key):
            require((link.number(1), link.number(2)) == (1, self.id), "version and cluster")
        require(key.text(3) == user and len(key.data(6)) == 16, "name and salt")
        require(issuer.number(4) - SKEW_MS <= key.number(5) <= issuer.number(5) + SKEW_MS, "key's time")
        dh(bytes(32), key.data(4))
        return key

    def mailbox_secret(self, history_key: bytes, user: str, salt: bytes) -> bytes:
        return hkdf(salt, history_key, z("wardpost/mailbox-key/v1") + u(64, self.id) + z(user))

    def open_mailbox_secrets(self, code: bytes, user: str, sealed: bytes) -> list[bytes]:
        key = hkdf(b"", code, b"wardpost/mailbox-secrets/v1")
        plain = aead_open(key, sealed[:24], u(64, self.id) + z(user), sealed[24:])
        require(len(plain) % 32 == 0 and len(plain) <= 32 * MAILBOX_KEYS_MAX, "number of secrets")
        return [plain[at:at + 32] for at in range(0, len(plain), 32)]

    def token_verifies(self, password: str, owner: Certificate) -> bool:
        require(password.startswith("t1."), "token prefix")
        token = Record(base64.urlsafe_b64decode(password[3:] + "=="))
        message = u(64, self.id) + u(64, token.number(1))
        for name in (owner.user.encode(), owner.device.encode()):
            message += u(8, len(name)) + name
        if zigzag := token.number(3):
            message += u(64, (zigzag >> 1) ^ -(zigzag & 1))
        return verifies(owner.sign_key, "token", message, token.data(2))


def grant_key(code: bytes) -> bytes:
    return sodium.crypto_sign_seed_keypair(hkdf(b"", code, b"wardpost/grant-key/v1"))[0]


def mailbox_key_id(secret: bytes) -> int:
    return int.from_bytes(h(32, sodium.crypto_scalarmult_base(secret))[:8], "little")


def safety_number(certificates: dict[str, list[bytes]]) -> str:
    lower, higher = sorted(h(64, z(user) + b"".join(h(32, body) for body in sorted(set(bodies))))
                           for user, bodies in certificates.items())
    digest = h(64, lower + higher, b"wardpost/safety/v1")
    return " ".join(f"{int.from_bytes(digest[at:at + 5], 'big') % 100000:05}" for at in range(0, 60, 5))


def group_commitment(name: str, salt: bytes) -> bytes:
    return h(32, name.encode(), salt)


def group_id(commitment: bytes, creator: str, placement: int) -> str:
    digest = h(32, u(32, placement) + creator.encode(), commitment)
    numbers = (int.from_bytes(digest[at:at + 2], "big") for at in range(0, 28, 2))
    return "group-" + "".join(GROUP_ALPHABET[number % 27] for number in numbers)


@dataclass(frozen=True)
class Names:
    """What a body and its key parts are bound to."""
    sender: str
    device: str
    address: str
    id: bytes

    @property
    def to_team(self) -> bool:
        return self.address.startswith("#")

    def _packed(self) -> bytes:
        require(len(self.id) == 16, "id length")
        recipient = self.address.removeprefix("#")
        return self.id + u(8, self.to_team) + z(self.sender) + z(self.device) + z(recipient)

    def b(self) -> bytes:
        return z("wardpost/letter/v1") + self._packed() + z("")

    def p(self, reader: str) -> bytes:
        return z("wardpost/part/v1") + self._packed() + z(reader)


def open_body(names: Names, content_key: bytes, body: bytes) -> bytes:
    require(body[:1] == b"\1", "body version")
    plain = aead_open(content_key, bytes(24), names.b(), body[1:])
    end = 4 + int.from_bytes(plain[:4], "little")
    require(end <= len(plain) and not any(plain[end:]), "padding")
    return plain[4:end]


def is_marked(content_key: bytes) -> bool:
    return content_key[24:] == h(32, content_key[:24], b"wardpost/signed-key/v1")[:8]


def letter_verifies(names: Names, letter: bytes, sign_key: bytes) -> bool:
    return (letter[-67:-64] == SIGNATURE_TAG
            and verifies(sign_key, "message", h(32, names.b() + letter[:-67]), letter[-64:]))


def passed_verifies(cluster: Cluster, passed: Record) -> bool:
    names = Names(passed.text(1), passed.text(2), passed.text(3), passed.data(4))
    try:
        sender = cluster.validate(passed.record(6), names.sender, names.device)
        return letter_verifies(names, passed.data(5), sender.sign_key)
    except (Refused, CryptoError):
        return False


@dataclass
class Session:
    """One side of a Double Ratchet. It only receives, so a step for sending just advances the root."""
    id: bytes
    root: bytes
    secret: bytes
    peer: bytes = b""
    chain: bytes = b""
    received: int = 0
    skipped: dict[tuple[bytes, int], bytes] = field(default_factory=dict)

    @classmethod
    def start(cls, cluster: Cluster, a: Certificate, b: Certificate, shared: list[bytes],
              secret: bytes) -> "Session":
        keys = a.sign_key + a.agree_key + b.sign_key + b.agree_key
        return cls(h(32, u(64, cluster.id) + keys, b"wardpost/session/v1"),
                   hkdf(b"", b"\xff" * 32 + b"".join(shared), b"wardpost/x3dh/v1"), secret)

    def step(self, peer: bytes) -> bytes:
        output = hkdf(self.root, dh(self.secret, peer), b"wardpost/ratchet/v1", 64)
        self.root = output[:32]
        return output[32:]

    def _advance(self, until: int) -> None:
        require(until - self.received <= SKIPPED_MAX + 1, "too many skipped keys")
        while self.chain and self.received < until:
            self.skipped[self.peer, self.received] = hmac.digest(self.chain, b"\1", "sha256")
            self.chain = hmac.digest(self.chain, b"\2", "sha256")
            self.received += 1

    def open(self, key: Record, p: bytes) -> bytes:
        """Returns the content key of a SealedKey. After a failure the session must be discarded."""
        ratchet, number, previous = key.data(1), key.number(2), key.number(3)
        sealed, start = key.data(4), key.record(5)
        if (ratchet, number) not in self.skipped:
            if ratchet != self.peer:
                self._advance(previous)
                self.peer, self.chain, self.received = ratchet, self.step(ratchet), 0
                self.secret = sodium.randombytes(32)
                self.step(ratchet)
            self._advance(number + 1)
        require((ratchet, number) in self.skipped, "message key already used")
        numbers = b"".join(u(32, n) for n in (number, previous, start.number(2), start.number(3)))
        data = h(32, self.id + ratchet + numbers + u(8, 5 in key) + start.data(1) + p)
        return aead_open(self.skipped.pop((ratchet, number)), sealed[:24], data, sealed[24:])


@dataclass(frozen=True)
class Opened:
    verdict: str
    content_key: bytes = b""
    letter: bytes = b""
    lane: int = 0


@dataclass
class Device:
    """A reader: its X25519 secrets, with those of prekeys and mailbox keys by id, and its sessions."""
    cluster: Cluster
    own: Certificate
    identity: bytes
    prekeys: dict[int, bytes]
    one_time: dict[int, bytes]
    sessions: dict[Certificate, Session] = field(default_factory=dict)
    starts: list[bytes] = field(default_factory=list)
    mailbox: dict[int, bytes] = field(default_factory=dict)

    def initiate(self, peer: Certificate, prekey: bytes, one_time: bytes, ephemeral: bytes,
                 ratchet: bytes) -> None:
        """Starts a session as `a`, with the peer's public prekeys and two secrets that the caller draws."""
        shared = [dh(self.identity, prekey), dh(ephemeral, peer.agree_key), dh(ephemeral, prekey)]
        if one_time:
            shared.append(dh(ephemeral, one_time))
        self.sessions[peer] = Session.start(self.cluster, self.own, peer, shared, ratchet)
        self.sessions[peer].step(prekey)

    def _respond(self, peer: Certificate, start: Record) -> None:
        ephemeral, prekey = start.data(1), self._prekey(start.number(2))
        shared = [dh(prekey, peer.agree_key), dh(self.identity, ephemeral), dh(prekey, ephemeral)]
        if start.number(3):
            require(start.number(3) in self.one_time, "unknown one-time key")
            shared.append(dh(self.one_time.pop(start.number(3)), ephemeral))
        self.sessions[peer] = Session.start(self.cluster, peer, self.own, shared, prekey)
        self.starts = [*self.starts, ephemeral][-STARTS_MAX:]

    def _prekey(self, number: int) -> bytes:
        require(number in self.prekeys, "unknown prekey")
        return self.prekeys[number]

    def receive(self, names: Names, lane: int, sealed: bytes, known_to_sign: bool) -> Opened:
        """Opens a Sealed that has one key part and, unless that is anonymous, the sender's chain."""
        trial = copy.deepcopy(self)
        try:
            opened = trial._open(names, lane, Record(sealed), known_to_sign)
        except (Refused, CryptoError, UnicodeError):
            return Opened("unreadable")
        self.one_time, self.sessions, self.starts = trial.one_time, trial.sessions, trial.starts
        return opened

    def _open(self, names: Names, lane: int, sealed: Record, known_to_sign: bool) -> Opened:
        part = sealed.record(1 if 1 in sealed else 15)
        key, body, p = part.record(2), sealed.data(2), names.p(part.text(1))
        mailbox = b""
        if part.text(1) == f"{self.own.user}/+":
            require(part.number(3) in self.mailbox, "unknown mailbox key")
            require(7 in key or key.data(6), "mailbox part in a session")
            mailbox = self.mailbox[part.number(3)]
        else:
            require(part.text(1) == f"{self.own.user}/{self.own.device}", "another device's part")
            require(part.number(3) == self.own.key_id, "another certificate's part")
        if box := key.data(6):
            plain = sodium.crypto_box_open(box[56:], box[32:56], box[:32], mailbox or self.identity)
            require(len(plain) == 64 and plain[:32] == h(32, p), "anonymous box of another message")
            return Opened("anonymous", plain[32:], open_body(names, plain[32:], body), lane)

        sender = self.cluster.validate(sealed.record(3), names.sender, names.device)
        held, in_session = key.record(7), 7 not in key
        if in_session:
            # A known start belongs to a session that exists, or else it is a replay and fails to open.
            if 5 in key and key.record(5).data(1) not in self.starts:
                self._respond(sender, key.record(5))
            require(sender in self.sessions, "no session")
            content_key = self.sessions[sender].open(key, p)
        else:
            prekey = mailbox or self._prekey(held.number(2))
            content_key = sodium.crypto_box_open(held.data(3), h(24, p), held.data(1), prekey)
        packed = open_body(names, content_key, body)
        letter, valid = Record(packed), letter_verifies(names, packed, sender.sign_key)
        if held.data(4):
            digest = h(32, names.b() + held.data(1) + body)
            require(verifies(sender.sign_key, "held", digest, held.data(4)), "held signature")
        elif not in_session:
            require(valid and letter.data(131) == held.data(1), "held key not named by a signed letter")

        is_control = letter.number(16) or letter.number(1) != 0
        if valid and letter.number(130) <= 2:
            verdict, lane = "signed", letter.number(130)
        elif letter.data(2047) or is_marked(content_key):
            verdict = "not-verified"
        elif in_session and names.sender == names.address == self.own.user:
            verdict = "own"
        elif not known_to_sign or (in_session and not names.to_team and is_control):
            verdict = "unsigned"
        else:
            verdict = "not-verified"
        return Opened(verdict, content_key, packed, lane)
