#!/usr/bin/env python3
"""Writes the hand-made seeds of the fuzz target for keys and sealed messages.

Usage: tests/fuzz/make_corpus_secure.py   (rewrites tests/fuzz/corpus/secure/seed-*, leaves found inputs alone)
"""
import base64
import hashlib

from make_corpus import write


def field(number, value):
    if isinstance(value, int):
        return bytes([number << 3, value])
    return bytes([number << 3 | 2, len(value)]) + value


def change(*changes):
    return b"".join(place.to_bytes(2, "little") + bytes([mask]) for place, mask in changes)


KEY = bytes(range(32))
LINK = b"\x01" + b"\x11" * 8 + b"c" * 16 + KEY + b"\x01\x05alice\x06\x00host:1"
RECORD = base64.urlsafe_b64encode(LINK + hashlib.blake2b(LINK, digest_size=32).digest()[:8]).rstrip(b"=")
TOKEN = field(1, 7) + field(2, b"s" * 64)
SIGNED = field(1, b"body") + field(2, b"s" * 64)
ENROL = field(1, SIGNED) + field(2, KEY) + field(3, TOKEN) + field(4, KEY)
MAILBOX_KEY = field(1, 1) + field(3, b"bob") + field(4, KEY) + field(6, b"s" * 16)
START = field(1, KEY) + field(2, 7) + field(3, 9)
PART = field(1, KEY) + field(2, 1) + field(3, 1) + field(4, b"x" * 72) + field(5, START)
SEALED = field(1, field(1, b"bob/phone") + field(2, field(6, b"a" * 112))) + field(2, b"\x01" + b"b" * 100)


def password(prefix, packed):
    return b"\x02" + prefix + base64.urlsafe_b64encode(packed).rstrip(b"=")


if __name__ == "__main__":
    write("secure", {
        "link-text": b"\x00 wardpost://enrol/AQID\r\n",
        "link-web": b"\x00https://ward.example/#" + RECORD + b"<http://ward.example:80/app/#" + RECORD + b">",
        "link": b"\x01" + LINK,
        "link-tls": b"\x01" + LINK[:57] + b"\x81" + KEY + LINK[58:],
        "password-token": password(b"t1.", TOKEN),
        "password-enrol": password(b"e1.", ENROL),
        "password-secret": b"\x02secret",
        "chain": b"\x03" + field(1, SIGNED) + field(2, SIGNED) + field(3, SIGNED),
        "chain-real": b"\x83",
        "chain-changed": b"\x83" + change((20, 1)),
        "part": b"\x04" + PART,
        "part-real": b"\x84",
        "part-changed": b"\x84" + change((3, 1), (100, 128)),
        "part-cut": b"\x84" + change((0xffff, 200)),
        "sealed": b"\x05" + SEALED,
        "held-real": b"\x88",
        "held-body-changed": b"\x88" + change((3, 1)),
        "held-key-changed": b"\x88" + change((20, 1)),
        "held-signature-changed": b"\x88" + change((150, 1)),
        "held-short": b"\x89" + field(15, field(2, field(7, field(1, KEY[1:]) + field(2, 7) + field(3, b"box")))),
        "mailbox-real": b"\x8a",
        "mailbox-changed": b"\x8a" + change((160, 1)),
        "mailbox-cut": b"\x8a" + change((0xffff, 142)),
        "mailbox-unsigned": b"\x8b" + field(1, SIGNED) + field(2, field(1, MAILBOX_KEY)),
        "mailbox-many-secrets": b"\x8b" + b"n" * 24 + KEY * 65 + b"t" * 16,
        "stored-real": b"\x86",
        "stored-changed": b"\x86" + change((520, 7), (0xffff, 254)),
    })
