"""Checks every member of vectors.json with reference.py, which was written from the specification alone."""
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from nacl import bindings as sodium
from nacl.exceptions import CryptoError

import reference
from reference import Certificate, Cluster, Device, Names, Record

Vector = dict[str, Any]
VECTORS: Vector = json.loads(Path(__file__).with_name("vectors.json").read_text())
CLUSTER = Cluster(int(VECTORS["cluster_id"], 16), bytes.fromhex(VECTORS["root_key"]))
DELIVERY_INPUTS = ("name", "sender", "sender_device", "address", "id", "lane", "reader", "known_to_sign",
                   "sealed")
checked = {"cluster_id", "root_key"}  # Every chain depends on these two.


def checks(member: str) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Declares that a test checks all of this member, so that a new member cannot go unnoticed."""
    assert VECTORS[member]
    checked.add(member)
    return lambda test: test


def record(text: str) -> Record:
    return Record(bytes.fromhex(text))


def secret(public: bytes) -> bytes:
    return bytes.fromhex(VECTORS["x25519_secrets"][public.hex()])


def certificate(name: str) -> Certificate:
    return CLUSTER.validate(record(VECTORS["devices"][name]["chain"]), *name.split("/"))


def prekeys(name: str) -> tuple[Record, Record]:
    """Returns the device's verified Prekey, and its OneTimeKey."""
    vector = VECTORS["devices"][name]
    prekey = reference.open_signed(record(vector["prekey"]), "prekey", certificate(name).sign_key)
    return prekey, record(vector["one_time"])


def device(name: str) -> Device:
    own = certificate(name)
    signed, one_time = ({key.number(1): secret(key.data(2))} for key in prekeys(name))
    return Device(CLUSTER, own, secret(own.agree_key), signed, one_time)


def receive(reader: Device, vector: Vector) -> Vector:
    """Returns what the reader makes of a delivery, in the form of its vector."""
    names = Names(vector["sender"], vector["sender_device"], vector["address"], bytes.fromhex(vector["id"]))
    opened = reader.receive(names, vector["lane"], bytes.fromhex(vector["sealed"]), vector["known_to_sign"])
    result = {member: vector[member] for member in DELIVERY_INPUTS} | {"verdict": opened.verdict}
    if opened.verdict == "unreadable":
        return result
    letter = Record(opened.letter)
    result.update(content_key=opened.content_key.hex(), letter=opened.letter.hex(), text=letter.text(2),
                  shown_lane=opened.lane)
    if letter.number(1) == 14:
        page = letter.record(132).record(2)
        result["answer"] = {"kind": letter.record(132).number(1), "sender": page.text(1),
                            "id": page.data(2).hex()}
    if 135 in letter:
        passed = letter.record(135)
        result["passed"] = {"verified": reference.passed_verifies(CLUSTER, passed),
                            "text": passed.record(5).text(2)}
    if opened.verdict == "signed":
        assert reference.is_marked(opened.content_key)
    return result


def test_no_member_is_unchecked() -> None:
    assert set(VECTORS) == checked


@checks("x25519_secrets")
def test_secrets() -> None:
    for public in map(bytes.fromhex, VECTORS["x25519_secrets"]):
        assert sodium.crypto_scalarmult_base(secret(public)) == public


@checks("devices")
@pytest.mark.parametrize("name", VECTORS["devices"])
def test_device(name: str) -> None:
    vector, own = VECTORS["devices"][name], device(name).own
    assert set(vector) == {"sign_seed", "chain", "prekey", "signs", "one_time", "token"}
    assert sodium.crypto_sign_seed_keypair(bytes.fromhex(vector["sign_seed"]))[0] == own.sign_key
    assert bool(prekeys(name)[0].number(5)) == vector["signs"]
    assert [other for other in VECTORS["devices"]
            if CLUSTER.token_verifies(vector["token"], certificate(other))] == [name]


def test_every_byte_of_a_chain_counts() -> None:
    chain = bytes.fromhex(VECTORS["devices"]["ann/phone"]["chain"])
    for at in range(len(chain)):
        with pytest.raises(reference.Refused):
            CLUSTER.validate(Record(chain[:at] + bytes([chain[at] ^ 1]) + chain[at + 1:]), "ann", "phone")


@checks("grant")
def test_grant() -> None:
    code = VECTORS["grant"]["code"]
    assert VECTORS["grant"] == {"code": code, "key": reference.grant_key(bytes.fromhex(code)).hex()}


@checks("group")
def test_group() -> None:
    given = {member: VECTORS["group"][member] for member in ("name", "salt", "creator", "placement")}
    commitment = reference.group_commitment(given["name"], bytes.fromhex(given["salt"]))
    group = reference.group_id(commitment, given["creator"], given["placement"])
    assert VECTORS["group"] == given | {"commitment": commitment.hex(), "id": group}


@checks("safety")
def test_safety_number() -> None:
    given = VECTORS["safety"]["certificates"]
    for users in (list(given), reversed(given)):
        number = reference.safety_number({user: list(map(bytes.fromhex, given[user])) for user in users})
        assert VECTORS["safety"] == {"certificates": given, "number": number}


@checks("session")
@pytest.mark.parametrize("order", [1, -1], ids=["in_order", "reversed"])
def test_session(order: int) -> None:
    """Each delivery opens exactly once, in either order, and a refused one changes no state."""
    devices = {name: device(name) for name in ("ann/phone", "bob/phone")}
    key = record(VECTORS["session"][0]["sealed"]).record(1).record(2)
    prekey, one_time = prekeys("bob/phone")
    devices["ann/phone"].initiate(certificate("bob/phone"), prekey.data(2),
                                  one_time.data(2) if key.record(5).number(3) else b"",
                                  secret(key.record(5).data(1)), secret(key.data(1)))
    for vector in VECTORS["session"][::order]:
        reader = devices[vector["reader"]]
        assert receive(reader, vector | {"id": bytes(16).hex()})["verdict"] == "unreadable"
        assert receive(reader, vector) == vector
        assert receive(reader, vector)["verdict"] == "unreadable"


@checks("messages")
@pytest.mark.parametrize("vector", VECTORS["messages"], ids=lambda vector: str(vector["name"]))
def test_message(vector: Vector) -> None:
    assert receive(device(vector["reader"]), vector) == vector


@checks("mailbox")
def test_mailbox() -> None:
    """The link's secrets are those of all keys but the last, and open the messages for them."""
    vector, reader = VECTORS["mailbox"], device("bob/phone")
    assert set(vector) == {"history_key", "user", "keys", "code", "secrets", "messages"}
    user, derived = vector["user"], []
    for given in vector["keys"]:
        key = CLUSTER.validate_mailbox_key(record(given["signed"]), user)
        own = CLUSTER.mailbox_secret(bytes.fromhex(vector["history_key"]), user, key.data(6))
        assert sodium.crypto_scalarmult_base(own) == key.data(4)
        assert given == {"signed": given["signed"], "salt": key.data(6).hex(), "secret": own.hex(),
                         "key": key.data(4).hex(), "id": f"{reference.mailbox_key_id(own):016x}"}
        derived.append(own)
    code, sealed = bytes.fromhex(vector["code"]), bytes.fromhex(vector["secrets"])
    handed = CLUSTER.open_mailbox_secrets(code, user, sealed)
    assert handed == derived[-2::-1]
    with pytest.raises(CryptoError):
        CLUSTER.open_mailbox_secrets(code, "ann", sealed)
    reader.mailbox = {reference.mailbox_key_id(own): own for own in handed}
    for message in vector["messages"]:
        assert receive(reader, message) == message


def test_every_byte_of_a_mailbox_key_counts() -> None:
    item = bytes.fromhex(VECTORS["mailbox"]["keys"][0]["signed"])
    for at in range(len(item)):
        with pytest.raises(reference.Refused):
            CLUSTER.validate_mailbox_key(Record(item[:at] + bytes([item[at] ^ 1]) + item[at + 1:]), "bob")
