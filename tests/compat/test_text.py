"""Text that is not UTF-8 is readable when only the gateway, or only the device, has been upgraded."""
from conftest import wait_until
from rawmqtt import Device

from .versions import CURRENT, V0_1, only

DOSE = "Jörg: digoxin 250 µg"
CP850 = [(0x03, "text/plain; charset=IBM850")]


@only(V0_1)
def test_either_side_converts_and_never_both(released, make_home):
    cluster = released
    noor, lab = make_home(V0_1, cluster.link("noor")), cluster.add_person("lab", "engine")

    def send(charset, properties=()):
        with Device(cluster.endpoint(), *lab) as device:
            assert device.publish("noor", DOSE.encode(charset), extra=properties).code == 0

    def texts(count):
        wait_until(lambda: len(noor.texts("@lab")) == count, 30, f"{count} messages")
        return noor.texts("@lab")

    # The released gateway and device store the first message as it was sent, and two more are queued.
    send("cp1252")
    assert texts(1) != [DOSE]
    noor.stop()
    send("cp1252")
    send("cp850", CP850)
    noor.start(CURRENT)
    assert texts(3) == [DOSE] * 3

    cluster.switch_node("gateway-1", CURRENT)
    send("cp850", CP850)
    assert texts(4) == [DOSE] * 4
    ann = make_home(V0_1, cluster.link("ann"))
    with Device(cluster.endpoint(), *lab) as device:
        assert device.publish("ann", DOSE.encode("cp850"), extra=CP850).code == 0
    assert wait_until(lambda: ann.texts("@lab"), 30, "the message") == [DOSE]
