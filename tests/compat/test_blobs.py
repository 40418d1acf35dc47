"""A router can be rolled back although the current release has put the queued bodies in blob files."""
from rawmqtt import PUBACK, Device

from .versions import CURRENT


def test_release_serves_bodies_from_blob_files(released, release):
    sender, receiver = released.add_person("lab"), released.add_person("pump")
    sent = []
    for version in (CURRENT, release):
        released.stop_all()
        released.start_all(version)
        with Device(released.endpoint(), *sender) as device:
            for _ in range(5):
                sent.append(f"body-{len(sent)}.".encode() * 1000)
                device.submit("pump", sent[-1])
                assert device.wait(PUBACK).code == 0

    blobs = [path.read_bytes() for path in released.dir.glob("router-1/data/state/*.blob")]
    assert any(sent[0] in blob for blob in blobs)
    with Device(released.endpoint(), *receiver) as device:
        device.subscribe("wp/v1/inbox/#")
        assert [device.take().payload for _ in sent] == sent
